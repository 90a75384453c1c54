// The input of an API request: the members of its JSON body, its query parameters and its path
// parameters, as one object.
//
// A number or a boolean may also be given as a string. A member that is null counts as absent.
//
// Threads: one.
// Errors:  kInvalidArgument, with the path of the member, as in "moves[2].replicas".
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "common/status.h"

namespace garam::console {

class Input {
 public:
  // `value` must outlive this object and the Inputs that it returns.
  explicit Input(const boost::json::value& value, std::string path = {})
      : value_(&value), path_(std::move(path)) {}

  // T is std::string, bool, int32_t, int64_t, or Input for an object.
  template <class T>
  absl::StatusOr<T> Required(std::string_view name) const {
    return Member(name).As<T>();
  }
  template <class T>
  absl::StatusOr<std::optional<T>> Optional(std::string_view name) const {
    if (!Has(name)) return std::optional<T>();
    ASSIGN_OR_RETURN(T value, Required<T>(name));
    return std::optional<T>(std::move(value));
  }
  template <class T>
  absl::StatusOr<T> Or(std::string_view name, T otherwise) const {
    if (!Has(name)) return otherwise;
    return Required<T>(name);
  }
  // An absent member is an empty list. A query repeats the name for each item.
  template <class T>
  absl::StatusOr<std::vector<T>> List(std::string_view name) const {
    std::vector<T> list;
    for (const Input& item : Member(name).Items()) {
      ASSIGN_OR_RETURN(T value, item.As<T>());
      list.push_back(std::move(value));
    }
    return list;
  }

  bool Has(std::string_view name) const { return !Member(name).value_->is_null(); }
  // The error for a member whose value is not `expected`, such as "at most 500".
  absl::Status Invalid(std::string_view name, std::string_view expected) const {
    return Member(name).Unexpected(expected);
  }

 private:
  Input Member(std::string_view name) const;
  std::vector<Input> Items() const;
  template <class T>
  absl::StatusOr<T> As() const;
  absl::Status Unexpected(std::string_view expected) const;

  const boost::json::value* value_;
  std::string path_;
};

template <>
absl::StatusOr<std::string> Input::As() const;
template <>
absl::StatusOr<bool> Input::As() const;
template <>
absl::StatusOr<int32_t> Input::As() const;
template <>
absl::StatusOr<int64_t> Input::As() const;
template <>
absl::StatusOr<Input> Input::As() const;

}  // namespace garam::console
