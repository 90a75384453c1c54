// The wait of a node that has been told to stop (docs/design/safe-stops.md#the-wait). It runs the
// protocol of stop_claim.h, and logs why the node waits. The owner applies the time limit.
//
// Threads:   executor 0, except where marked.
// Ownership: `checks` outlives it.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "broker/cluster/stop/stop_checks.h"
#include "broker/cluster/stop/stop_env.h"
#include "common/lifetime.h"
#include "common/metrics/metrics.h"

namespace garam {

class StopWait {
 public:
  StopWait(StopEnv env, StopChecks& checks) : env_(std::move(env)), checks_(checks) {}

  // Calls `done` when this node can stop, when waiting cannot help, or from End. Call it once.
  void Begin(Task done);
  // From now on, the other nodes count this one as down. It needs no Begin.
  void End();

  void CollectMetrics(MetricSink& sink) const;  // Any thread.

 private:
  void Watch();
  const char* WhyWaitingIsUseless() const;
  void Check();
  void OnVerdict(const StopVerdict& verdict);
  void LogReason(const StopVerdict& verdict);

  const StopEnv env_;
  StopChecks& checks_;
  Task done_;
  std::string logged_;
  std::optional<MonoTime> logged_at_;
  Lifetime lifetime_;
};

}  // namespace garam
