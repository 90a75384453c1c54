#include "broker/cluster/stop/stop_wait.h"

#include <memory>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/cluster/stop/stop_claim.h"
#include "common/logging.h"

namespace garam {
namespace {

constexpr Duration kStopWatchInterval = Millis(100);
constexpr Duration kStopCheckInterval = Millis(250);
// A busy disk can stall for a few seconds, and a stop cannot be undone.
constexpr Duration kHungDiskMax = Millis(10'000);
// The shortest times between two log lines: if the reason has changed, and if it has not.
constexpr Duration kNewReasonAfter = Millis(5000);
constexpr Duration kSameReasonAfter = Millis(60'000);

const MetricFamily kShutdownWaiting{
    MetricKind::kGauge,
    {"garam_shutdown_waiting", "",
     "1 while this node has been told to stop, and waits until it can (garam.shutdown.wait.ms)",
     "min_over_time(garam_shutdown_waiting[30m]) == 1"}};

// The first example, and the number of the others.
std::string Summarize(const StopObstacles& obstacles) {
  const std::string first = obstacles.examples.front().Text();
  if (obstacles.count == 1) return first;
  return absl::StrCat(first, " (and ", obstacles.count - 1, " more partitions)");
}

// Calls `done` once the disk has counted as hung for kHungDiskMax without interruption.
void AwaitHungDisk(const StopEnv& env, const Lifetime& lifetime, MonoTime healthy_at, Task done) {
  const MonoTime now = env.clock.Mono();
  if (!env.degradation.DiskHangs()) healthy_at = now;
  if (now - healthy_at >= kHungDiskMax) return std::move(done)();
  env.executor.PostAt(now + kStopWatchInterval, lifetime.Guard([&env, &lifetime, healthy_at,
                                                                done = std::move(done)]() mutable {
    AwaitHungDisk(env, lifetime, healthy_at, std::move(done));
  }));
}

}  // namespace

void StopWait::Begin(Task done) {
  if (lifetime_.ended()) return std::move(done)();
  done_ = std::move(done);
  env_.processes.SetOwnPhase(StopPhase::kWaiting);
  AwaitHungDisk(env_, lifetime_, env_.clock.Mono(), [this] {
    LogInfo("not waiting for a safe stop, because the disk hangs");
    End();
  });
  Watch();
  if (!lifetime_.ended()) Check();
}

void StopWait::End() {
  lifetime_.End();
  env_.processes.SetOwnPhase(StopPhase::kStopping);
  if (done_ != nullptr) std::exchange(done_, nullptr)();
}

// This has its own timer, because a check can take seconds while other nodes disappear.
void StopWait::Watch() {
  if (const char* const reason = WhyWaitingIsUseless()) {
    LogInfo("not waiting for a safe stop, because {}", reason);
    return End();
  }
  env_.executor.PostAt(env_.clock.Mono() + kStopWatchInterval,
                       lifetime_.Guard([this] { Watch(); }));
}

// Null if waiting may help.
const char* StopWait::WhyWaitingIsUseless() const {
  using enum NodeProcesses::Contact;
  const std::shared_ptr<const MetadataImage> image = env_.metadata.image();
  const BrokerImage& self = env_.registration.self();
  const BrokerImage* const registered = image->FindNode(self.node);
  if (registered == nullptr || registered->incarnation != self.incarnation) {
    return "this node is not a member of a cluster";
  }
  const std::set<NodeId> live = env_.nodes.live();
  const std::set<NodeId> silent = env_.nodes.silent();
  // Dedicated controllers serve no clients, so no broker waits for their sake.
  for (const auto& [node, other] : self.controller_only ? image->nodes() : image->brokers()) {
    const NodeProcesses::Contact lost = silent.contains(node) ? kSilent : kClosed;
    if (env_.processes.KeepsRunning(node, live.contains(node) ? kLive : lost, env_.clock.Mono())) {
      return nullptr;
    }
  }
  return "no other broker keeps running";
}

void StopWait::Check() {
  checks_.Check(env_.config.node_id,
                lifetime_.Guard([this](const absl::StatusOr<StopVerdict>& verdict) {
                  // Otherwise this node has been unregistered, and Watch ends the wait.
                  if (verdict.ok()) OnVerdict(*verdict);
                }));
}

void StopWait::OnVerdict(const StopVerdict& verdict) {
  const bool can_stop = verdict.Answer(/*allows_unprotected=*/true) == StopAnswer::kYes;
  const StopPhase phase =
      NextStopPhase(env_.config.node_id, env_.processes.own_phase(), can_stop, verdict.claiming);
  if (phase == StopPhase::kStopping) {
    if (verdict.unprotected.count > 0) {
      LogWarn("not waiting for partitions that never tolerate this stop: {}",
              Summarize(verdict.unprotected));
    }
    LogInfo("this node can stop now");
    return End();
  }
  env_.processes.SetOwnPhase(phase);
  if (can_stop) return Check();
  LogReason(verdict);
  env_.executor.PostAt(env_.clock.Mono() + kStopCheckInterval,
                       lifetime_.Guard([this] { Check(); }));
}

void StopWait::LogReason(const StopVerdict& verdict) {
  std::string reason = verdict.blocking.count > 0 ? Summarize(verdict.blocking) : verdict.unknown;
  const MonoTime now = env_.clock.Mono();
  if (logged_at_ && now - *logged_at_ < (reason == logged_ ? kSameReasonAfter : kNewReasonAfter)) {
    return;
  }
  LogWarn("waiting until this node can stop: {}; SIGINT stops it without waiting", reason);
  logged_ = std::move(reason);
  logged_at_ = now;
}

void StopWait::CollectMetrics(MetricSink& sink) const {
  sink.Add(kShutdownWaiting, !env_.processes.WaitingAmong({env_.config.node_id}).empty());
}

}  // namespace garam
