// `garam group reset`, and the parsers of its targets.
//
// Threads: any.
// Errors:  each has a hint (cli/garam/hints.h).
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "cli/garam/session.h"
#include "client/admin/offset_reset.h"

namespace garam::cli {

// Parses earliest, latest, an offset, or a time. A time may omit its trailing fields, as in
// 2030-01-31 12:00, and is in UTC unless it has a zone.
absl::StatusOr<admin::OffsetReset> ParseTarget(const std::string& text);

// Parses a duration such as 90s, 1h30m or 3d into a reset to that long before `now_ms`.
absl::StatusOr<admin::OffsetReset> ParseAge(const std::string& text, int64_t now_ms);

absl::StatusOr<int> ResetGroup(Session& session);

}  // namespace garam::cli
