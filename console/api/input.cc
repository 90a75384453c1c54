#include "console/api/input.h"

#include <fmt/format.h>

#include "common/text/numbers.h"

namespace garam::console {

Input Input::Member(std::string_view name) const {
  static const boost::json::value kAbsent;
  const boost::json::object* const object = value_->if_object();
  const boost::json::value* const member = object == nullptr ? nullptr : object->if_contains(name);
  return Input(member == nullptr ? kAbsent : *member,
               fmt::format("{}{}{}", path_, path_.empty() ? "" : ".", name));
}

std::vector<Input> Input::Items() const {
  if (value_->is_null()) return {};
  if (!value_->is_array()) return {*this};
  std::vector<Input> items;
  for (const boost::json::value& item : value_->get_array()) {
    items.emplace_back(item, fmt::format("{}[{}]", path_, items.size()));
  }
  return items;
}

absl::Status Input::Unexpected(std::string_view expected) const {
  if (value_->is_null()) return absl::InvalidArgumentError(fmt::format("{} is required", path_));
  return absl::InvalidArgumentError(fmt::format("{} must be {}", path_, expected));
}

template <>
absl::StatusOr<std::string> Input::As() const {
  if (!value_->is_string()) return Unexpected("a string");
  return std::string(value_->get_string());
}

template <>
absl::StatusOr<bool> Input::As() const {
  if (value_->is_bool()) return value_->get_bool();
  if (*value_ == "true") return true;
  if (*value_ == "false") return false;
  return Unexpected("true or false");
}

template <>
absl::StatusOr<int64_t> Input::As() const {
  if (value_->is_int64()) return value_->get_int64();
  int64_t number = 0;
  if (value_->is_string() && ParseNumber(value_->get_string(), number)) return number;
  return Unexpected("a 64-bit integer");
}

template <>
absl::StatusOr<int32_t> Input::As() const {
  const absl::StatusOr<int64_t> number = As<int64_t>();
  if (!number.ok() || !std::in_range<int32_t>(*number)) return Unexpected("a 32-bit integer");
  return static_cast<int32_t>(*number);
}

template <>
absl::StatusOr<Input> Input::As() const {
  if (!value_->is_object()) return Unexpected("an object");
  return *this;
}

}  // namespace garam::console
