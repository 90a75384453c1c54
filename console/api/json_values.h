// The parts of responses that several routes share.
//
// Threads: any. Pure.
#pragma once

#include <algorithm>
#include <boost/json/value.hpp>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "client/requests/groups.h"
#include "console/api/input.h"

namespace garam::console {

// The `ref` of a name that can hold any bytes, such as a group id. A query takes it as it is.
std::string PercentEncoded(std::string_view id);

boost::json::object GroupMemberJson(const client::GroupMember& member);

boost::json::value ExactOrNull(std::optional<int64_t> number);
boost::json::value ExactOrNull(const absl::StatusOr<int64_t>& number);
boost::json::value ErrorOrNull(const absl::Status& status);

// A response has at most this many partitions of a topic or a group.
inline constexpr size_t kPartitionsPerPage = 50;

// The page of `all` that begins at the input's member `first`.
template <class T>
absl::StatusOr<std::span<const T>> RequestedPage(const Input& input, const std::vector<T>& all) {
  ASSIGN_OR_RETURN(const int32_t first, input.Or<int32_t>("first", 0));
  if (first < 0) return input.Invalid("first", "at least 0");
  const auto rest = std::span(all).subspan(std::min(static_cast<size_t>(first), all.size()));
  return rest.first(std::min(kPartitionsPerPage, rest.size()));
}

}  // namespace garam::console
