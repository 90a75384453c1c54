// Brings this broker's metadata up to date. A topic that the local image lacks may be deleted, or
// newer than the image, and waiting cannot distinguish the two. Catch up before an action or a
// final error depends on the topic's absence.
//
// Threads: any.
#pragma once

#include <cstddef>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "broker/broker.h"

namespace garam {

// `done` runs on executor `shard` once the image has every change that was committed before this
// call. Fails with kTimedOut if no controller responds or the image does not catch up in time.
inline void CatchUpMetadata(Broker& broker, size_t shard,
                            absl::AnyInvocable<void(absl::Status) &&> done) {
  constexpr Duration kTimeout = Millis(2000);
  // The controller of every release confirms its leadership with a quorum for this request, and
  // the response names the end of its log, which AskController waits for.
  broker.AskController(DescribeQuorum{}, broker.clock().Mono() + kTimeout, shard,
                       [done = std::move(done)](const absl::StatusOr<QuorumState>& quorum) mutable {
                         std::move(done)(quorum.status());
                       });
}

}  // namespace garam
