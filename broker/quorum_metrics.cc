#include "broker/quorum_metrics.h"

#include <algorithm>
#include <chrono>

namespace garam {
namespace {

using enum MetricKind;

const MetricFamily kQuorumLeader{kGauge,
                                 {"kafka_server_raftmetrics_current_leader", "broker",
                                  "Node ID of the metadata group's leader, or -1 if it is unknown",
                                  "kafka_server_raftmetrics_current_leader"}};
const MetricFamily kQuorumEpoch{
    kGauge,
    {"kafka_server_raftmetrics_current_epoch", "terms", "Current term of the metadata group",
     "changes(kafka_server_raftmetrics_current_epoch[5m])"}};
const MetricFamily kQuorumState{
    kGauge,
    {"kafka_server_raftmetrics_current_state", "",
     "Always 1. The label gives this broker's role in the metadata group",
     "kafka_server_raftmetrics_current_state"}};
const MetricFamily kQuorumCommit{kGauge,
                                 {"kafka_server_raftmetrics_high_watermark", "entries",
                                  "Commit index of the metadata log, as known to this broker",
                                  "max(kafka_server_raftmetrics_high_watermark)"}};
const MetricFamily kQuorumEnd{
    kGauge,
    {"kafka_server_raftmetrics_log_end_offset", "entries",
     "Last index of this broker's metadata log", "kafka_server_raftmetrics_log_end_offset"}};
const MetricFamily kQuorumVote{kGauge,
                               {"kafka_server_raftmetrics_current_vote", "broker",
                                "Node ID that this broker voted for in the metadata group's "
                                "current term, or -1 if it has not voted",
                                "kafka_server_raftmetrics_current_vote"}};
const MetricFamily kQuorumAppends{kGauge,
                                  {"kafka_server_raftmetrics_append_records_rate", "entries/s",
                                   "Metadata entries per second that this broker appended as "
                                   "leader, over the last one to two minutes",
                                   "max(kafka_server_raftmetrics_append_records_rate)"}};
const MetricFamily kQuorumFetches{kGauge,
                                  {"kafka_server_raftmetrics_fetch_records_rate", "entries/s",
                                   "Metadata entries per second that this broker received from the "
                                   "leader, over the last one to two minutes",
                                   "kafka_server_raftmetrics_fetch_records_rate"}};
const MetricFamily kQuorumCommitTime{kGauge,
                                     {"kafka_server_raftmetrics_commit_latency_avg", "milliseconds",
                                      "Average time from append to commit on the metadata group's "
                                      "leader, over the last one to two minutes",
                                      "max(kafka_server_raftmetrics_commit_latency_avg)"}};

}  // namespace

Metrics::Write QuorumMetrics::Gather(const Replica* replica, MonoTime now) {
  if (replica == nullptr) return [](MetricSink&) {};
  const raft::Core& core = replica->core();
  const Totals totals{core.last_index().value(), replica->commit_times()};
  if (!recent_) recent_.emplace(Recent<Totals>::Point{now, totals});
  const auto& before = recent_->Before({now, totals});
  const double seconds = std::chrono::duration<double>(now - before.at).count();
  const auto entries = static_cast<double>(totals.entries - before.total.entries);
  const double rate = seconds > 0 ? std::max(entries, 0.0) / seconds : 0;
  const int64_t commits = totals.commits.count - before.total.commits.count;
  const std::chrono::duration<double, std::milli> waited =
      totals.commits.sum - before.total.commits.sum;
  const double latency = commits > 0 ? waited.count() / static_cast<double>(commits) : 0;
  const char* const state = core.is_leader()           ? "leader"
                            : core.leader() == kNoNode ? "candidate"
                                                       : "follower";
  return [=, leads = core.is_leader(), leader = core.leader(), vote = core.voted_for(),
          term = core.term(), commit = core.commit_index()](MetricSink& sink) {
    sink.Add(kQuorumLeader, leader.value());
    sink.Add(kQuorumEpoch, term.value());
    sink.Add(kQuorumVote, vote.value());
    sink.Add(kQuorumState, {{"current_state", state}}, 1);
    sink.Add(kQuorumCommit, commit.value());
    sink.Add(kQuorumEnd, totals.entries);
    sink.Add(kQuorumAppends, leads ? rate : 0);
    sink.Add(kQuorumFetches, leads ? 0 : rate);
    sink.Add(kQuorumCommitTime, latency);
  };
}

}  // namespace garam
