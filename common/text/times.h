// Parses times and durations as Kafka's tools and clients do.
//
// Threads: any. Errors: kInvalidArgument.
#pragma once

#include <chrono>
#include <cstdint>
#include <string_view>

#include "absl/status/statusor.h"

namespace garam {

// Converts 2023-11-14T22:13:24.500 to ms since 1970. The time is in UTC unless a zone follows: +09,
// +0900 or +09:00. As in Kafka, the digits after the point count milliseconds: .5 means .005.
absl::StatusOr<int64_t> ParseDateTime(std::string_view text);

// P3DT12H30M1.5S, as java.time.Duration reads it.
absl::StatusOr<std::chrono::milliseconds> ParseDuration(std::string_view text);

}  // namespace garam
