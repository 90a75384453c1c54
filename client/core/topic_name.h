// The rule for the names of topics.
//
// Threads: any; pure.
#pragma once

#include <algorithm>
#include <string_view>

#include "absl/strings/ascii.h"

namespace garam::client {

inline bool IsTopicName(std::string_view name) {
  constexpr size_t kTopicNameMax = 249;
  const auto is_legal = [](char each) {
    return absl::ascii_isalnum(each) || each == '.' || each == '_' || each == '-';
  };
  return !name.empty() && name.size() <= kTopicNameMax && std::ranges::all_of(name, is_legal);
}

}  // namespace garam::client
