// The rule for the names of topics.
//
// Threads: any; pure.
#pragma once

#include <algorithm>
#include <string_view>

#include "absl/strings/ascii.h"

namespace garam {

inline constexpr size_t kTopicNameMax = 249;

inline bool HasOnlyTopicNameCharacters(std::string_view name) {
  return std::ranges::all_of(name, [](char each) {
    return absl::ascii_isalnum(each) || each == '.' || each == '_' || each == '-';
  });
}

inline bool IsTopicName(std::string_view name) {
  return !name.empty() && name != "." && name != ".." && name.size() <= kTopicNameMax &&
         HasOnlyTopicNameCharacters(name);
}

}  // namespace garam
