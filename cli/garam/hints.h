// Hints: one sentence that tells the user what to do about an error.
//
// Threads: any.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"

namespace garam::cli {

// Attaches a hint to `status`.
absl::Status WithHint(absl::Status status, std::string_view hint);

// A kInvalidArgument error with a hint.
absl::Status ErrorWithHint(std::string_view message, std::string_view hint);

// The hint attached to `status`, or else a general hint for its Kafka error code.
std::string HintFor(const absl::Status& status);

}  // namespace garam::cli
