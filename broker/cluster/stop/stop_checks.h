// Finds out whether a node can stop now. Each check first asks the controller for its quorum, and
// every live peer for its leaderships and its StopPhase, and then passes the results to a
// StopDecision in steps. Callers that arrive during a check share the next one, because an earlier
// response proves nothing to them.
//
// Threads:   executor 0.
// Ownership: the control plane outlives Stop.
// Errors:    kBrokerIdNotRegistered. Any other failure gives a verdict that says what is unknown.
#pragma once

#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "broker/cluster/stop/stop_env.h"
#include "common/lifetime.h"
#include "common/types/stop_verdict.h"

namespace garam {

class StopChecks {
 public:
  using Done = absl::AnyInvocable<void(absl::StatusOr<StopVerdict>) &&>;

  explicit StopChecks(StopEnv env) : env_(std::move(env)) {}

  void Start(PeerControl& control) { control_ = &control; }
  // Completes all checks, including later ones, as unknown.
  void Stop();

  // The verdict uses only responses to requests that are sent after this call.
  void Check(NodeId node, Done done);

 private:
  class Round;
  struct Callers {
    std::vector<Done> current;
    std::vector<Done> next;
  };

  void Begin(NodeId node);
  void Decide(const std::shared_ptr<Round>& round);
  void Finish(NodeId node, StopVerdict verdict);

  const StopEnv env_;
  PeerControl* control_ = nullptr;
  std::map<NodeId, Callers> callers_;  // Of the checks in progress.
  Lifetime lifetime_;
};

}  // namespace garam
