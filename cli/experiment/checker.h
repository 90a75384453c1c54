// Checks the history of a partition for violations of the guarantees in docs/nemesis.md.
//
// Each client's observations are compared with the final log and with those of other clients. As in
// Kafka, two kinds of stale response are allowed, and only counted: those of a deposed leader that
// has not yet learned of its successor, and fetch responses with a low high watermark from a new
// leader that has not yet committed in its own epoch. Stale responses of a read-only replica
// are counted in the same way. The records in every response are compared with the log.
//
// Threads: any; no state.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "cli/experiment/history.h"

namespace garam::experiment {

// Kinds of violation.
inline constexpr std::string_view kLost = "lost";
inline constexpr std::string_view kMoved = "not at the acknowledged offset";
inline constexpr std::string_view kReordered = "reordered";
inline constexpr std::string_view kConflict = "two records at one offset";
inline constexpr std::string_view kUncommitted = "read but not in the log";
inline constexpr std::string_view kAboveHigh = "read above the high watermark";
inline constexpr std::string_view kDuplicate = "duplicated without a retry that explains it";
inline constexpr std::string_view kForgotten = "producer state lost";
inline constexpr std::string_view kStoredRefused = "rejected but stored";
inline constexpr std::string_view kPhantom = "never sent";
inline constexpr std::string_view kTorn = "torn batch";
inline constexpr std::string_view kGap = "gap in the log";
inline constexpr std::string_view kEpochBack = "leader epoch decreases in the log";
inline constexpr std::string_view kDiverged = "final logs differ between brokers";
inline constexpr std::string_view kStaleEnd = "stale log end offset";
inline constexpr std::string_view kRange = "OFFSET_OUT_OF_RANGE for a committed offset";
// Counters, which are not violations.
inline constexpr std::string_view kAcknowledged = "records acknowledged";
inline constexpr std::string_view kRecordsRead = "records read";
inline constexpr std::string_view kResent = "duplicates after unknown outcomes";
inline constexpr std::string_view kWithoutFinal = "partitions without a final read";
inline constexpr std::string_view kDeposed = "stale responses from deposed leaders";
inline constexpr std::string_view kUnconfirmed = "stale fetch responses from new leaders";
inline constexpr std::string_view kReadOnly = "stale responses from read-only replicas";

struct CheckResult {
  struct Violation {
    int64_t count = 0;
    std::vector<std::string> examples;  // The first few.
  };

  std::map<std::string_view, Violation> violations;
  std::map<std::string_view, int64_t> counts;
  // The greatest staleness of an allowed stale response: the time from when a client saw the newer
  // log end to when the request was sent.
  int64_t staleness_ns = 0;
};

// With `is_strict`, the allowed stale responses are violations too.
CheckResult Check(const std::vector<Call>& calls, bool is_strict = false);

}  // namespace garam::experiment
