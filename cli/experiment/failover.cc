#include "cli/experiment/failover.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <random>

#include "common/status.h"

namespace garam::experiment {
namespace {

class Failover {
 public:
  Failover(const FailoverPlan& plan, Brokers& brokers, Traffic& traffic, const FailoverHooks& hooks)
      : plan_(plan), brokers_(brokers), traffic_(traffic), hooks_(hooks) {}

  FailoverResult Run() {
    result_.began_ns = NowNs();
    while (result_.status.ok() && result_.rounds.size() < static_cast<size_t>(plan_.rounds)) {
      Round round;
      result_.status = RunRound(round);
      if (result_.status.ok()) result_.rounds.push_back(std::move(round));
    }
    result_.done_ns = NowNs();
    ShowProgress("verifying all records");
    const absl::StatusOr<RecordCounts> counts = traffic_.Verify(NowNs() + plan_.timeout_ns);
    result_.is_verified = counts.ok();
    if (counts.ok()) result_.counts = *counts;
    result_.status.Update(counts.status());
    result_.partitions = traffic_.partitions();
    return std::move(result_);
  }

 private:
  void ShowProgress(std::string_view what) {
    hooks_.show_progress(fmt::format("round {} of {}: {}",
                                     std::min<size_t>(result_.rounds.size() + 1, plan_.rounds),
                                     plan_.rounds, what));
  }

  // Runs the traffic until `is_done`. `what` describes the failure if that times out.
  absl::Status Await(std::string_view what, absl::FunctionRef<absl::StatusOr<bool>()> is_done) {
    absl::Status status;
    const bool is_in_time = traffic_.RunUntil(NowNs() + plan_.timeout_ns, [&] {
      status = hooks_.is_cancelled() ? absl::CancelledError("stopped") : brokers_.Check();
      if (!status.ok()) return true;
      const absl::StatusOr<bool> done = is_done();
      status = done.status();
      return !done.ok() || *done;
    });
    if (is_in_time) return status;
    return MakeError(Errc::kTimedOut,
                     fmt::format("{} after {} s", what, plan_.timeout_ns / 1'000'000'000));
  }

  absl::Status Pause(int64_t duration_ns) {
    const int64_t end = NowNs() + duration_ns;
    return Await("", [end] { return NowNs() >= end; });
  }

  absl::StatusOr<int32_t> ChooseBroker() {
    switch (plan_.role) {
      case Role::kController:
        return hooks_.controller();
      case Role::kCoordinator:
        return traffic_.coordinator();
      case Role::kRandom: {
        const auto& known = traffic_.cluster().brokers;
        std::uniform_int_distribution<size_t> any(0, known.size() - 1);
        return std::next(known.begin(), static_cast<std::ptrdiff_t>(any(random_)))->first;
      }
      case Role::kLeader:
        break;
    }
    std::vector<int32_t> leaders;
    for (const auto& partition : traffic_.partitions()) leaders.push_back(partition.now().leader);
    return ChooseLeader(leaders, result_.rounds);
  }

  absl::Status RunRound(Round& round) {
    ShowProgress(
        result_.rounds.empty()
            ? "the cluster is healthy"
            : fmt::format("the cluster is healthy; last write stall: {} ms",
                          result_.rounds.back().LongestGap(&Ledger::Gaps::acknowledged).longest_ns /
                              kNsPerMs));
    RETURN_IF_ERROR(Pause(plan_.quiet_ns));
    ASSIGN_OR_RETURN(round.broker, ChooseBroker());
    for (const auto& partition : traffic_.partitions()) {
      round.partitions.push_back({.was_led = partition.now().leader == round.broker, .gaps = {}});
    }
    ShowProgress(fmt::format("killing broker {}, which leads {} of {} partitions", round.broker,
                             round.led(), round.partitions.size()));
    traffic_.AvoidForMetadata(round.broker);
    traffic_.Cut();
    round.killed_ns = NowNs();
    RETURN_IF_ERROR(brokers_.Kill(round.broker, plan_.signal));
    if (!brokers_.SignalsImmediately()) RETURN_IF_ERROR(AwaitSignal(round));
    RETURN_IF_ERROR(Await("the other brokers have not taken over", [&]() -> absl::StatusOr<bool> {
      if (NowNs() < round.killed_ns + plan_.downtime_ns || !HaveAllResumed(round)) return false;
      return brokers_.HasStopped();
    }));
    RecordElections(round);
    round.restarted_ns = NowNs();
    ShowProgress(fmt::format("restarting broker {}", round.broker));
    RETURN_IF_ERROR(brokers_.Restart());
    RETURN_IF_ERROR(Await("not every replica is in sync", [&] {
      return traffic_.metadata_ns() > round.restarted_ns && traffic_.IsRecovered(round.broker);
    }));
    round.in_sync_ns = NowNs();
    traffic_.AvoidForMetadata(-1);
    Traffic::Gaps gaps = traffic_.Cut();
    round.commits = gaps.commits;
    for (size_t i = 0; i < gaps.partitions.size(); ++i) {
      round.partitions[i].gaps = gaps.partitions[i];
    }
    return absl::OkStatus();
  }

  // A command such as `docker kill` takes time to start. The signal has arrived by the earliest of
  // the command's exit, the broker's last response, and its first loss of a leadership.
  absl::Status AwaitSignal(Round& round) {
    traffic_.StartProbe(round.broker);
    const absl::Status status =
        Await("the kill command has not exited", [&] { return brokers_.HasStopped(); });
    int64_t signal_ns = traffic_.StopProbe();
    for (size_t i = 0; i < round.partitions.size(); ++i) {
      if (!round.partitions[i].was_led) continue;
      for (const Traffic::Change& change : traffic_.partitions()[i].changes) {
        if (change.at_ns <= round.killed_ns || change.leader == round.broker) continue;
        signal_ns = std::min(signal_ns, change.at_ns - 1);
      }
    }
    round.killed_ns = std::max(round.killed_ns, signal_ns);
    return status;
  }

  // True if every partition acknowledges writes again. That takes two acknowledgements after the
  // kill, because the first may be for a request that was in flight.
  bool HaveAllResumed(const Round& round) const {
    return std::all_of(traffic_.partitions().begin(), traffic_.partitions().end(),
                       [&](const Traffic::Partition& partition) {
                         const auto& acknowledged = partition.ledger.acknowledged();
                         return acknowledged.size() > 1 &&
                                acknowledged[acknowledged.size() - 2].at_ns > round.killed_ns &&
                                partition.now().leader != round.broker;
                       });
  }

  void RecordElections(Round& round) const {
    for (size_t i = 0; i < round.partitions.size(); ++i) {
      if (!round.partitions[i].was_led) continue;
      for (const Traffic::Change& change : traffic_.partitions()[i].changes) {
        if (change.at_ns <= round.killed_ns || change.leader < 0 || change.leader == round.broker) {
          continue;
        }
        round.partitions[i].elected_ns = change.at_ns;
        break;
      }
    }
  }

  const FailoverPlan& plan_;
  Brokers& brokers_;
  Traffic& traffic_;
  const FailoverHooks& hooks_;
  std::mt19937 random_{std::random_device()()};
  FailoverResult result_;
};

}  // namespace

size_t Round::led() const {
  return static_cast<size_t>(std::count_if(partitions.begin(), partitions.end(),
                                           [](const Partition& each) { return each.was_led; }));
}

GapTracker::Window Round::LongestGap(GapTracker::Window Ledger::Gaps::*kind) const {
  GapTracker::Window longest;
  for (const Partition& partition : partitions) {
    const GapTracker::Window& gap = partition.gaps.*kind;
    if ((partition.was_led || led() == 0) && gap.longest_ns > longest.longest_ns) longest = gap;
  }
  return longest;
}

int64_t Round::elected_ns() const {
  int64_t last = -1;
  for (const Partition& partition : partitions) last = std::max(last, partition.elected_ns);
  return last;
}

int32_t ChooseLeader(const std::vector<int32_t>& leaders, const std::vector<Round>& before) {
  // By broker: the partitions that it leads, and the negated number of its kills.
  std::map<int32_t, std::pair<int64_t, int64_t>> ranks;
  for (const int32_t leader : leaders) ++ranks[leader].first;
  for (const Round& round : before) {
    const auto rank = ranks.find(round.broker);
    if (rank != ranks.end()) --rank->second.second;
  }
  return std::max_element(ranks.begin(), ranks.end(),
                          [](const auto& a, const auto& b) { return a.second < b.second; })
      ->first;
}

FailoverResult RunFailover(const FailoverPlan& plan, Brokers& brokers, Traffic& traffic,
                           const FailoverHooks& hooks) {
  return Failover(plan, brokers, traffic, hooks).Run();
}

}  // namespace garam::experiment
