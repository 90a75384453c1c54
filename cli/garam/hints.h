// Hints: one sentence that tells the user what to do about an error.
//
// Threads: any.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "client/core/hint.h"

namespace garam::cli {

using client::ErrorWithHint;
using client::WithHint;

// The hint attached to `status`, or else a general hint for its Kafka error code.
std::string HintFor(const absl::Status& status);

}  // namespace garam::cli
