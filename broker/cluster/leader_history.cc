#include "broker/cluster/leader_history.h"

#include <algorithm>

namespace garam {
namespace {

using enum MetricKind;

const MetricFamily kLeaderChanges{
    kCounter,
    {"garam_raft_leader_changes_total", "changes",
     "Times that this broker became a partition's leader. reason: timeout (the previous leader was "
     "lost), transfer (it transferred leadership), start (there was no previous leader), unclean "
     "(records may have been lost)",
     "sum by (reason) (increase(garam_raft_leader_changes_total[5m]))"}};
const MetricFamily kElectionSeconds{
    kHistogram,
    {"garam_raft_election_duration_seconds", "seconds",
     "Time from detecting the loss of a leader until this broker was elected to replace it",
     "histogram_quantile(0.99, sum by (le) "
     "(rate(garam_raft_election_duration_seconds_bucket[5m])))"}};
const MetricFamily kUnavailable{
    kCounter,
    {"garam_partition_unavailable_seconds_total", "seconds",
     "Time from detecting the loss of a partition's leader until the next leader could commit, "
     "summed over partitions",
     "sum by (topic) (increase(garam_partition_unavailable_seconds_total[5m]))"}};
const MetricFamily kBriefOutages{
    kCounter,
    {"garam_brief_leaderless_seconds_total", "seconds",
     "Time during which at least one replica on this broker had no leader. It counts only outages "
     "of less than a second, which scrapes rarely see",
     "max(increase(garam_brief_leaderless_seconds_total[5m]))"}};
const MetricFamily kUncleanElections{
    kCounter,
    {"kafka_controller_controllerstats_uncleanleaderelections_total", "changes",
     "Unclean elections that this broker won. Each may have lost records",
     "sum(increase(kafka_controller_controllerstats_uncleanleaderelections_total[5m])) > 0"}};
const MetricFamily kIsrShrinks{
    kCounter,
    {"kafka_server_replicamanager_isrshrinks_total", "changes",
     "Times that replicas of partitions led by this broker fell out of sync",
     "sum(rate(kafka_server_replicamanager_isrshrinks_total[5m]))"}};
const MetricFamily kIsrExpands{
    kCounter,
    {"kafka_server_replicamanager_isrexpands_total", "changes",
     "Times that replicas of partitions led by this broker came back in sync",
     "sum(rate(kafka_server_replicamanager_isrexpands_total[5m]))"}};

constexpr Duration kLongOutage = std::chrono::seconds(1);

std::vector<NodeId> NodesMissingIn(const std::vector<NodeId>& nodes, std::vector<NodeId> wanted) {
  std::erase_if(wanted, [&](NodeId node) { return std::ranges::contains(nodes, node); });
  return wanted;
}

}  // namespace

LeaderHistory::Changes LeaderHistory::Record(const LeaderState& state, const std::string& topic,
                                             const std::vector<NodeId>& isr, MonoTime now) {
  MutexLock lock(mutex_);
  Group& group = groups_[state.group];
  if (state.leader == kNoNode) {
    if (group.leader != kNoNode) outages_.try_emplace(state.group, Outage{topic, now, now});
    return {};
  }
  if (state.leader != self_) {
    group = {.leader = state.leader};
    CountBriefOutage(state.group, now);
    outages_.erase(state.group);
    return {};
  }
  Changes changes{.previous_leader = group.leader};
  const auto outage = outages_.find(state.group);
  if (group.leader != self_ || group.term != state.term) {
    changes.elected = state.unclean              ? "unclean"
                      : group.leader == kNoNode  ? "start"
                      : outage != outages_.end() ? "timeout"
                                                 : "transfer";
    ++topics_[topic].changes[std::string(changes.elected)];
    unclean_elections_ += state.unclean;
    if (outage != outages_.end()) {
      changes.leaderless_for = now - outage->second.since;
      elections_.Observe(*changes.leaderless_for);
    }
    group = {self_, state.term};
  }
  if (state.isr_version == 0) return changes;  // The new leader cannot commit yet.
  if (outage != outages_.end()) {
    topics_[topic].unavailable += now - std::min(now, outage->second.counted_until);
    CountBriefOutage(state.group, now);
    outages_.erase(outage);
  }
  if (isr.empty()) return changes;
  changes.left_isr = NodesMissingIn(state.isr, isr);
  changes.joined_isr = NodesMissingIn(isr, state.isr);
  isr_shrinks_ += !changes.left_isr.empty();
  isr_expands_ += !changes.joined_isr.empty();
  return changes;
}

// The group's outage, if it has one, ends now. Time that several outages share counts once.
void LeaderHistory::CountBriefOutage(RaftGroupId group, MonoTime now) {
  const auto outage = outages_.find(group);
  if (outage == outages_.end() || group == kMetadataGroup) return;
  if (now - outage->second.since >= kLongOutage || now < last_brief_outage_end_) return;
  brief_outages_ += now - std::max(outage->second.since, last_brief_outage_end_);
  last_brief_outage_end_ = now;
}

void LeaderHistory::Forget(RaftGroupId group) {
  MutexLock lock(mutex_);
  groups_.erase(group);
  outages_.erase(group);
}

std::vector<RaftGroupId> LeaderHistory::CountOutages(
    MonoTime now, absl::FunctionRef<bool(RaftGroupId)> counts_here) {
  MutexLock lock(mutex_);
  std::vector<RaftGroupId> first_counted;
  for (auto& [group, outage] : outages_) {
    if (now - outage.since < kLongOutage) continue;
    const Duration uncounted = now - std::exchange(outage.counted_until, now);
    if (!counts_here(group)) continue;
    topics_[outage.topic].unavailable += uncounted;
    if (!std::exchange(outage.reported, true)) first_counted.push_back(group);
  }
  std::ranges::sort(first_counted);
  return first_counted;
}

void LeaderHistory::CollectMetrics(absl::FunctionRef<bool(const std::string& topic)> exists,
                                   MetricSink& sink) {
  MutexLock lock(mutex_);
  std::erase_if(topics_, [&](const auto& topic) { return !exists(topic.first); });
  for (const auto& [name, topic] : topics_) {
    for (const auto& [reason, changes] : topic.changes) {
      sink.Add(kLeaderChanges, {{"topic", name}, {"reason", reason}}, changes);
    }
    sink.Add(kUnavailable, {{"topic", name}},
             std::chrono::duration<double>(topic.unavailable).count());
  }
  sink.Add(kBriefOutages, std::chrono::duration<double>(brief_outages_).count());
  sink.Add(kElectionSeconds, {}, elections_);
  sink.Add(kUncleanElections, unclean_elections_);
  sink.Add(kIsrShrinks, isr_shrinks_);
  sink.Add(kIsrExpands, isr_expands_);
}

}  // namespace garam
