// The calls that brokers make to partition leaders for share groups.
//
// Threads: plain values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "common/bytes.h"
#include "common/ids.h"
#include "common/types/share_state.h"

namespace garam {

// See ShareBackend::Load. The destination is the group's partition of __consumer_offsets.
struct LoadStateCall {
  SharePartitionKey key{};
  ShareOwner owner{};
};

// See ShareBackend::Store. The destination is the group's partition of __consumer_offsets.
struct StoreStateCall {
  SharePartitionKey key{};
  ShareOwner owner{};
  int64_t sequence = 0;
  ShareState state{};
};

// Appends a batch of dead letters to the destination, with acks=all.
struct AppendLettersCall {
  Bytes batch{};
};

// See ShareService::ResumeDeadLetters.
struct ResumeLettersCall {
  std::string group{};
};

// Returns the high watermark of the destination.
struct FindEndCall {};

// See ShareService::CheckOwner. Release 0.2.0 responds without a check.
struct CheckOwnerCall {
  std::string group{};
};

struct ShareCall {
  RaftGroupId destination{};
  std::variant<LoadStateCall, StoreStateCall, AppendLettersCall, ResumeLettersCall, FindEndCall,
               CheckOwnerCall>
      body{};
};

struct ShareCallValue {
  ShareState state{};  // For LoadStateCall. For FindEndCall, it has the log's epochs.
  Offset end{-1};      // For FindEndCall.

  friend bool operator==(const ShareCallValue&, const ShareCallValue&) = default;
};

using ShareCallResult = absl::StatusOr<ShareCallValue>;
using ShareCallDone = absl::AnyInvocable<void(ShareCallResult) &&>;
// Receives one result per call.
using ShareCallsDone = absl::AnyInvocable<void(std::vector<ShareCallResult>) &&>;

inline constexpr size_t kShareCallsPerMessageMax = 1000;

}  // namespace garam
