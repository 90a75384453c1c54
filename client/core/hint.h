// Attaches a hint to an error: one sentence that tells the user what to do about it.
//
// Threads: any.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/strings/cord.h"

namespace garam::client {

inline constexpr char kHintPayload[] = "garam/hint";

inline absl::Status WithHint(absl::Status status, std::string_view hint) {
  status.SetPayload(kHintPayload, absl::Cord(absl::string_view(hint.data(), hint.size())));
  return status;
}

// A kInvalidArgument error with a hint.
inline absl::Status ErrorWithHint(std::string_view message, std::string_view hint) {
  return WithHint(absl::InvalidArgumentError({message.data(), message.size()}), hint);
}

inline std::optional<std::string> AttachedHint(const absl::Status& status) {
  const auto hint = status.GetPayload(kHintPayload);
  return hint ? std::optional(std::string(*hint)) : std::nullopt;
}

}  // namespace garam::client
