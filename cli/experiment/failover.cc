#include "cli/experiment/failover.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <future>
#include <map>
#include <random>
#include <set>

#include "cli/experiment/final_read.h"
#include "common/status.h"

namespace garam::experiment {
namespace {

constexpr int64_t kSurvivorReadNs = 30'000 * async::kNsPerMs;

// The progress messages for the beginning and the end of a fault, which "broker N" follows.
std::pair<std::string_view, std::string_view> FaultSteps(Fault fault) {
  if (fault == Fault::kDisk) return {"hanging the disk of", "releasing the disk of"};
  if (fault == Fault::kNetwork) return {"cutting off", "reconnecting"};
  return {"killing", "restarting"};
}

class Failover {
 public:
  Failover(const FailoverPlan& plan, Brokers& brokers, Traffic& traffic, const FailoverHooks& hooks)
      : plan_(plan), brokers_(brokers), traffic_(traffic), hooks_(hooks) {}

  FailoverResult Run() {
    result_.fault = plan_.fault;
    result_.brokers_down = plan_.brokers_down;
    result_.sees_rejections = traffic_.sees_rejections();
    result_.began_ns = async::NowNs();
    while (result_.status.ok() && result_.rounds.size() < static_cast<size_t>(plan_.rounds)) {
      Round round;
      result_.status = RunRound(round);
      if (result_.status.ok()) result_.rounds.push_back(std::move(round));
    }
    result_.done_ns = async::NowNs();
    const bool may_block_clients = plan_.brokers_down > 1 || plan_.fault != Fault::kSignal;
    if (may_block_clients && !down_.empty()) RestoreCluster();
    ShowProgress("verifying all records");
    const absl::StatusOr<RecordCounts> counts = traffic_.Verify(async::NowNs() + plan_.timeout_ns);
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
    const bool is_in_time = traffic_.RunUntil(async::NowNs() + plan_.timeout_ns, [&] {
      status = hooks_.is_cancelled() ? absl::CancelledError("stopped") : brokers_.Check();
      status.Update(traffic_.Check());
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
    const int64_t end = async::NowNs() + duration_ns;
    // A pause may be longer than the timeout of one wait.
    while (async::NowNs() < end) {
      const int64_t until = std::min(end, async::NowNs() + plan_.timeout_ns / 2);
      RETURN_IF_ERROR(
          Await("the pause has not ended", [until] { return async::NowNs() >= until; }));
    }
    return absl::OkStatus();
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
    return ChooseLeader(Leaders(), result_.rounds);
  }

  // By partition.
  std::vector<int32_t> Leaders() const {
    std::vector<int32_t> leaders;
    for (const auto& partition : traffic_.partitions()) leaders.push_back(partition.now().leader);
    return leaders;
  }

  absl::Status RunRound(Round& round) {
    ShowProgress(
        result_.rounds.empty()
            ? "the cluster is healthy"
            : fmt::format("the cluster is healthy; last write stall: {} ms",
                          result_.rounds.back().LongestGap(&Ledger::Gaps::acknowledged).longest_ns /
                              async::kNsPerMs));
    RETURN_IF_ERROR(Pause(plan_.quiet_ns));
    ASSIGN_OR_RETURN(round.broker, ChooseBroker());
    for (const auto& partition : traffic_.partitions()) {
      round.partitions.push_back({.was_led = partition.now().leader == round.broker, .gaps = {}});
    }
    ShowProgress(fmt::format("{} broker {}, which leads {} of {} partitions",
                             FaultSteps(plan_.fault).first, round.broker, round.led(),
                             round.partitions.size()));
    traffic_.Cut();
    ASSIGN_OR_RETURN(round.killed_ns, Kill(round.broker));
    RETURN_IF_ERROR(Await("the other brokers have not taken over", [&]() -> absl::StatusOr<bool> {
      if (async::NowNs() < round.killed_ns + plan_.downtime_ns || !HaveAllResumed(round))
        return false;
      return brokers_.HasStopped();
    }));
    RecordElections(round);
    if (plan_.brokers_down > 1) {
      RecordGaps(round);
      ASSIGN_OR_RETURN(round.majority_loss, LoseMajority(round.broker));
    }
    ASSIGN_OR_RETURN(round.restarted_ns, Restart());
    RETURN_IF_ERROR(Await("not every replica is in sync", [&] {
      return traffic_.metadata_ns() > round.restarted_ns && traffic_.IsRecovered(round.broker);
    }));
    round.in_sync_ns = async::NowNs();
    traffic_.AvoidForMetadata({});
    if (plan_.brokers_down == 1) RecordGaps(round);
    return absl::OkStatus();
  }

  // Kills a second broker, and restarts it. It is the one that leads the most partitions, so that
  // the survivor must serve partitions that it has only followed.
  absl::StatusOr<MajorityLoss> LoseMajority(int32_t first) {
    RETURN_IF_ERROR(Await("a partition has no leader", [&] {
      return std::ranges::none_of(Leaders(),
                                  [&](int32_t leader) { return leader < 0 || leader == first; });
    }));
    MajorityLoss loss;
    loss.broker = ChooseLeader(Leaders(), result_.rounds);
    const async::TopicState& topic = *traffic_.cluster().Find(traffic_.options().topic);
    for (const int32_t replica : topic.partitions.front().replicas) {
      if (replica != first && replica != loss.broker) loss.survivor = replica;
    }
    ShowProgress(fmt::format("killing broker {} too, which leaves only broker {}", loss.broker,
                             loss.survivor));
    ASSIGN_OR_RETURN(loss.killed_ns, Kill(loss.broker));
    RETURN_IF_ERROR(
        Await("the second broker has not stopped", [&] { return brokers_.HasStopped(); }));
    const int64_t deadline_ns = async::NowNs() + plan_.read_only_timeout_ns;
    RETURN_IF_ERROR(Await("the partitions are not read-only", [&] {
      loss.read_only_ns = ReadOnlySince(traffic_.partitions(), loss.survivor, loss.killed_ns);
      return loss.read_only_ns >= 0 || async::NowNs() >= deadline_ns;
    }));
    RETURN_IF_ERROR(ReadFromSurvivor(loss));
    RETURN_IF_ERROR(Pause(plan_.downtime_ns));
    ASSIGN_OR_RETURN(loss.restarted_ns, Restart());
    RETURN_IF_ERROR(Await("writes have not resumed with two brokers", [&] {
      loss.resumed_ns = WritableSince(traffic_.partitions(), loss.restarted_ns);
      return loss.resumed_ns >= 0;
    }));
    CountRejections(traffic_.partitions(), loss);
    return loss;
  }

  // Reads the partitions for which the metadata names the survivor. Another thread does that, so
  // that the traffic continues.
  absl::Status ReadFromSurvivor(MajorityLoss& loss) {
    ShowProgress(fmt::format("reading all records from broker {}", loss.survivor));
    auto reading = std::async(std::launch::async, ReadFinalLogs, traffic_.options().topic,
                              traffic_.cluster(), async::NowNs() + kSurvivorReadNs, loss.survivor);
    RETURN_IF_ERROR(Await("the read from the surviving broker has not ended", [&] {
      return reading.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
    }));
    const std::map<int32_t, Call> logs = reading.get();
    for (const auto& [partition, log] : logs) {
      if (log.broker != loss.survivor) continue;
      const auto index = static_cast<size_t>(partition);
      traffic_.OnReread(index, log);
      // With acks=1, only a read proves that a record is committed.
      const Ledger& ledger = traffic_.partitions()[index].ledger;
      const auto& committed = traffic_.options().acks == -1 ? ledger.acknowledged() : ledger.read();
      loss.records += CountServed(log, committed, loss.killed_ns);
      loss.served_ns = std::max(loss.served_ns, log.end_ns);
    }
    return absl::OkStatus();
  }

  // Restarts the brokers after an aborted round, so that the records can be verified. The
  // result already has the error that aborted the round.
  void RestoreCluster() {
    const int64_t deadline_ns = async::NowNs() + plan_.timeout_ns;
    const int32_t first = down_.front();
    if (plan_.fault == Fault::kSignal) {
      traffic_.RunUntil(deadline_ns, [&] { return brokers_.HasStopped().value_or(true); });
    }
    while (!down_.empty()) Restart().status().IgnoreError();
    const int64_t restarted_ns = async::NowNs();
    traffic_.RunUntil(deadline_ns, [&] {
      return !brokers_.Check().ok() ||
             (traffic_.metadata_ns() > restarted_ns && traffic_.IsRecovered(first));
    });
  }

  // Returns when the broker got the signal.
  absl::StatusOr<int64_t> Kill(int32_t broker) {
    std::set<int32_t> avoided(down_.begin(), down_.end());
    avoided.insert(broker);
    traffic_.AvoidForMetadata(std::move(avoided));
    const std::vector<int32_t> leaders = Leaders();
    const int64_t began_ns = async::NowNs();
    RETURN_IF_ERROR(brokers_.Kill(broker, plan_.signal));
    down_.push_back(broker);
    if (brokers_.SignalsImmediately()) return began_ns;
    return AwaitSignal(broker, leaders, began_ns);
  }

  // Restarts the broker that was killed last, and returns the time.
  absl::StatusOr<int64_t> Restart() {
    const int64_t began_ns = async::NowNs();
    ShowProgress(fmt::format("{} broker {}", FaultSteps(plan_.fault).second, down_.back()));
    down_.pop_back();
    RETURN_IF_ERROR(brokers_.Restart());
    return began_ns;
  }

  // A command such as `docker kill` takes time to start. The signal has arrived by the earliest of
  // the command's exit, the broker's last response, and its first loss of a leadership.
  absl::StatusOr<int64_t> AwaitSignal(int32_t broker, const std::vector<int32_t>& leaders,
                                      int64_t began_ns) {
    traffic_.StartProbe(broker);
    const absl::Status status =
        Await("the kill command has not exited", [&] { return brokers_.HasStopped(); });
    int64_t signal_ns = traffic_.StopProbe();
    RETURN_IF_ERROR(status);
    for (size_t i = 0; i < leaders.size(); ++i) {
      if (leaders[i] != broker) continue;
      for (const Traffic::Change& change : traffic_.partitions()[i].changes) {
        if (change.at_ns <= began_ns || change.leader == broker) continue;
        signal_ns = std::min(signal_ns, change.at_ns - 1);
      }
    }
    return std::max(began_ns, signal_ns);
  }

  void RecordGaps(Round& round) {
    const Traffic::Gaps gaps = traffic_.Cut();
    round.commits = gaps.commits;
    for (size_t i = 0; i < gaps.partitions.size(); ++i) {
      round.partitions[i].gaps = gaps.partitions[i];
    }
  }

  bool HaveAllResumed(const Round& round) const {
    return std::ranges::all_of(traffic_.partitions(), [&](const Traffic::Partition& partition) {
      return HasResumed(partition, round.broker, plan_.fault, round.killed_ns);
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
  std::vector<int32_t> down_;  // In the order of the kills.
  FailoverResult result_;
};

}  // namespace

size_t Round::led() const {
  return static_cast<size_t>(std::count_if(partitions.begin(), partitions.end(),
                                           [](const Partition& each) { return each.was_led; }));
}

GapTracker::Window Round::LongestGap(GapTracker::Window Ledger::Gaps::* kind) const {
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

bool FailoverResult::HasLostRecords() const {
  if (counts.lost > 0) return true;
  if (brokers_down == 1) return false;
  return counts.vanished > 0 || std::ranges::any_of(rounds, [](const Round& round) {
           return round.majority_loss->records.missing > 0;
         });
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

bool HasResumed(const Traffic::Partition& partition, int32_t broker, Fault fault,
                int64_t failed_ns) {
  const Traffic::Change& state = partition.now();
  if (state.leader == broker) return false;
  int64_t since_ns = failed_ns;
  // A broker that is still running may acknowledge writes until the fault is detected.
  if (fault != Fault::kSignal) {
    if (state.leader < 0 || std::ranges::contains(state.isr, broker)) return false;
    since_ns = std::max(since_ns, state.at_ns);
  }
  // The first acknowledgement may be for a request that was in flight.
  const auto& acknowledged = partition.ledger.acknowledged();
  return acknowledged.size() > 1 && acknowledged[acknowledged.size() - 2].at_ns > since_ns;
}

FailoverResult RunFailover(const FailoverPlan& plan, Brokers& brokers, Traffic& traffic,
                           const FailoverHooks& hooks) {
  return Failover(plan, brokers, traffic, hooks).Run();
}

}  // namespace garam::experiment
