// Finds out whether the peers are running at this moment, with one round trip to each. Callers that
// arrive during a round share the next one, because an earlier response proves nothing to them.
//
// Threads:   the executor's.
// Ownership: what Options refers to outlives it.
// Errors:    none. Failure detection is left to raft::Liveness.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <utility>
#include <vector>

#include "common/clock.h"
#include "common/executor.h"
#include "common/ids.h"
#include "common/lifetime.h"

namespace garam {

class PeerPings {
 public:
  // The longest round. It gives a dead peer's connections time to close, and is well within the
  // clients' retry backoff of 100 ms.
  static constexpr Duration kRoundMax = Millis(50);

  struct Options {
    Executor& executor;
    const Clock& clock;
    std::function<std::set<NodeId>()> peers;
    // Sends any request. Calls `responded` in a later task, and only if the peer responds.
    std::function<void(NodeId peer, Task responded)> ping;
  };

  explicit PeerPings(Options options) : options_(std::move(options)) {}

  // Calls `done` when every peer has responded to a ping that was sent after this call, or has had
  // kRoundMax to do so.
  void Await(Task done);
  // Ends all waits, including later ones.
  void Stop();

 private:
  void BeginRound();
  void EndRound();

  const Options options_;
  uint64_t round_ = 0;
  size_t pending_ = 0;         // Responses that this round waits for.
  std::vector<Task> current_;  // Empty between rounds.
  std::vector<Task> next_;
  TimerId timer_ = kNoTimer;
  Lifetime lifetime_;
};

}  // namespace garam
