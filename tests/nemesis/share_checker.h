// Checks the history of a share group on one partition for violations of the guarantees in
// docs/nemesis.md. Times are nanoseconds of NowNs().
//
// Threads: any; no state.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "cli/experiment/checker.h"

namespace garam::experiment {

// An event for the offsets from `first` to `last`.
struct ShareEvent {
  enum class Kind {
    kDeliver,  // A fetch acquired them.
    kAccept,
    kRelease,
    kReject,
    kLetter,   // The dead-letter topic has them at the end of the run.
    kDrained,  // The group reports no lag at the end of the run. It has no offsets.
  };

  Kind kind = Kind::kDeliver;
  int32_t member = -1;
  int32_t broker = -1;
  int64_t session = 0;   // Counts the member's sessions with that broker.
  int64_t start_ns = 0;  // Before the request was sent.
  int64_t end_ns = 0;    // After the response arrived, or the client abandoned the request.
  int16_t error = 0;
  int64_t first = 0;
  int64_t last = -1;
  int64_t lock_ns = 0;  // The lock duration of a delivery.
};

// Kinds of violation.
inline constexpr std::string_view kRedelivered = "delivered after it was accepted or rejected";
inline constexpr std::string_view kHeldTwice = "held by two members under one leader";
inline constexpr std::string_view kUnfinished = "neither accepted nor dead-lettered";
inline constexpr std::string_view kDeliveredUncommitted = "delivered but not in the log";
// Counters, which are not violations.
inline constexpr std::string_view kShareDeliveries = "share deliveries";
inline constexpr std::string_view kShareHolds = "share deliveries with a proven lock";
inline constexpr std::string_view kShareAccepted = "share records accepted";
inline constexpr std::string_view kSharePerhapsAccepted = "share records perhaps accepted";
inline constexpr std::string_view kShareLetters = "share records with a dead letter";

// `calls` are the other requests to the partition. They show its leaders and its final log.
CheckResult CheckShareGroup(const std::vector<ShareEvent>& events, const std::vector<Call>& calls);

}  // namespace garam::experiment
