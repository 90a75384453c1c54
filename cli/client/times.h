// Times and durations in text, as Kafka's tools and clients read them.
//
// Threads: any. Errors: kInvalidArgument.
#pragma once

#include <chrono>
#include <cstdint>
#include <string_view>

#include "absl/status/statusor.h"

namespace garam::client {

// 2023-11-14T22:13:24.500 in ms since 1970: in UTC, or with a zone behind it: +09, +0900, +09:00.
// The digits behind the point are a number of ms, as for Kafka: .5 is .005.
absl::StatusOr<int64_t> ParseDateTime(std::string_view text);

// P3DT12H30M1.5S, as java.time.Duration reads it.
absl::StatusOr<std::chrono::milliseconds> ParseDuration(std::string_view text);

}  // namespace garam::client
