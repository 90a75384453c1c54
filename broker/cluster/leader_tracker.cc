#include "broker/cluster/leader_tracker.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/cluster/metadata/metadata_group.h"
#include "broker/events/event_log.h"
#include "common/logging.h"

namespace garam {
namespace {

// Changes are collected for this long, so that equal ones share a log line.
constexpr Duration kChangeLogDelay = Millis(100);

const MetricFamily kOfflineDirectories{
    MetricKind::kGauge,
    {"kafka_log_logmanager_offlinelogdirectorycount", "directories",
     "1 while any replica on this broker cannot write to the data directory",
     "sum(kafka_log_logmanager_offlinelogdirectorycount) > 0"}};
const MetricFamily kFailedReplicas{MetricKind::kGauge,
                                   {"kafka_server_replicamanager_offlinereplicacount", "replicas",
                                    "Replicas on this broker that cannot write, for example "
                                    "because the disk is full or has failed",
                                    "sum(kafka_server_replicamanager_offlinereplicacount) > 0"}};

std::string WhyElected(const LeaderHistory::Changes& changes, NodeId self) {
  if (changes.elected == "start") return "this broker is the leader";
  const std::string became = "this broker became the leader, because ";
  if (changes.elected == "unclean") {
    return became + "a recovery or an unclean election chose it; records may be lost";
  }
  if (changes.previous_leader == self) return became + "it has a majority again";
  return absl::StrCat(became, "broker ", changes.previous_leader.value(),
                      changes.elected == "transfer" ? " transferred leadership" : " was lost");
}

struct IsrDeparture {
  std::string_view cause;  // Of the event.
  std::string_view text;   // Of the log line.
};

IsrDeparture WhyLeftIsr(const GroupPlace& place, NodeId node, const NodeManager& nodes) {
  if (!std::ranges::contains(place.image().destination(), node, &ReplicaImage::node)) {
    return {"reassigned", "the partition was reassigned"};
  }
  if (!nodes.IsThere(node)) return {"unreachable", "it is unreachable"};
  return {"behind", "it is behind, stopping or cannot write"};
}

}  // namespace

LeaderTracker::LeaderTracker(Options options)
    : options_(std::move(options)),
      history_(options_.self),
      flush_alarm_(options_.executor, [this] { FlushLog(); }) {}

void LeaderTracker::Announce(const LeaderState& state) {
  const std::shared_ptr<const MetadataImage> image = options_.image();
  const GroupPlace* const place = image->FindGroup(state.group);
  if (place != nullptr || state.group == kMetadataGroup) {
    const LeaderHistory::Changes changes =
        history_.Record(state, place == nullptr ? MetadataGroup::kTopicName : place->topic->name,
                        options_.leaders.Get(state.group).isr, options_.clock.Mono());
    if (place != nullptr) LogChanges(*place, changes);
    if (options_.event_log != nullptr) AddEvents(place, state.term, changes);
  }
  // A leader that lost its majority steps down within its term.
  if (state.leader != options_.self)
    options_.leaders.Resign(options_.self, state.group, state.term);
  if (!options_.leaders.Merge(state) || state.leader != options_.self) return;
  options_.executor.Post([this, state] { options_.nodes.Push(state); });
}

// `place` is null for the metadata group.
void LeaderTracker::AddEvents(const GroupPlace* place, Term term,
                              const LeaderHistory::Changes& changes) {
  EventLog& log = *options_.event_log;
  if (!changes.elected.empty()) {
    const EventLog::Change election{
        .kind = place == nullptr ? EventKind::kControllerElected : EventKind::kLeaderElected,
        .cause = changes.elected,
        .broker = changes.previous_leader.value(),
        .epoch = term.value(),
        .duration_us =
            changes.leaderless_for ? *changes.leaderless_for / std::chrono::microseconds(1) : -1};
    if (place == nullptr) return log.Add(election);
    log.AddForPartition(election, place->topic->name, place->partition);
  }
  if (place == nullptr) return;
  for (const NodeId node : changes.left_isr) {
    log.AddForPartition(
        {EventKind::kLeftIsr, WhyLeftIsr(*place, node, options_.nodes).cause, node.value()},
        place->topic->name, place->partition);
  }
  for (const NodeId node : changes.joined_isr) {
    log.AddForPartition({EventKind::kJoinedIsr, "", node.value()}, place->topic->name,
                        place->partition);
  }
}

void LeaderTracker::ReportLeaderless(RaftGroupId group,
                                     const std::optional<LeaderlessReplica>& report) {
  const bool was_read_only = options_.leaders.leaderless().Set(options_.self, group, report);
  const bool is_read_only = report && report->serves_reads;
  if (was_read_only == is_read_only || options_.event_log == nullptr) return;
  const std::shared_ptr<const MetadataImage> image = options_.image();
  const GroupPlace* const place = image->FindGroup(group);
  if (place == nullptr) return;
  options_.event_log->AddForPartition(
      {.kind = is_read_only ? EventKind::kReadOnly : EventKind::kWritable}, place->topic->name,
      place->partition);
}

void LeaderTracker::Forget(RaftGroupId group) {
  options_.leaders.Forget(group);
  history_.Forget(group);
}

LeaderState LeaderTracker::StateOf(RaftGroupId group) const {
  LeaderState known = options_.leaders.Get(group);
  if (!options_.nodes.IsThere(known.leader)) known.leader = kNoNode;
  return known;
}

void LeaderTracker::CollectMetrics(MetricSink& sink) {
  const std::shared_ptr<const MetadataImage> image = options_.image();
  const auto exists = [&image](const std::string& topic) {
    return topic == MetadataGroup::kTopicName || image->FindTopic(topic) != nullptr;
  };
  history_.CollectMetrics(exists, sink);
  options_.nodes.CollectMetrics(sink);
  const size_t failed = options_.leaders.FailedOf(options_.self).size();
  sink.Add(kFailedReplicas, failed);
  sink.Add(kOfflineDirectories, failed > 0);
}

void LeaderTracker::LogChanges(const GroupPlace& place, const LeaderHistory::Changes& changes) {
  if (!changes.elected.empty()) LogChange(place, WhyElected(changes, options_.self));
  for (const NodeId node : changes.left_isr) {
    const std::string why(WhyLeftIsr(place, node, options_.nodes).text);
    LogChange(place, absl::StrCat("broker ", node.value(), " left the ISR, because ", why));
  }
  for (const NodeId node : changes.joined_isr) {
    LogChange(place, absl::StrCat("broker ", node.value(), " caught up and joined the ISR"));
  }
}

// This runs at every log level, so that printing the logs does not change a simulation.
void LeaderTracker::LogChange(const GroupPlace& place, std::string change) {
  if (!changes_.Add(std::move(change), absl::StrCat(place.topic->name, "-", place.partition)))
    return;
  options_.executor.Post(
      [this] { flush_alarm_.ArmNoLaterThan(options_.clock.Mono() + kChangeLogDelay); });
}

void LeaderTracker::FlushLog() {
  for (const std::string& line : changes_.TakeLines()) LogInfo("{}", line);
}

void LeaderTracker::LogReadOnly(const std::set<NodeId>& available) {
  const size_t partitions = options_.leaders.leaderless().ReadOnlyCount(options_.self);
  const std::shared_ptr<const MetadataImage> image = options_.image();
  std::set<NodeId> down;
  for (const auto& [node, broker] : image->brokers()) {
    if (partitions > 0 && !available.contains(node)) down.insert(node);
  }
  if (std::exchange(logged_down_, down) == down) return;
  if (partitions == 0) return LogInfo("no partition on this broker is read-only any more");
  if (down.empty()) return;
  LogWarn(
      "read-only: {}; {} partitions serve reads from this broker and reject writes. Start one of "
      "those brokers, or if their data is lost, run `garam cluster recover --lost {}`",
      BrokersAreDown(down), partitions, JoinNodes(down));
}

void LeaderTracker::LogOutages() {
  const std::shared_ptr<const MetadataImage> image = options_.image();
  const std::set<NodeId> live = options_.nodes.live();
  const auto is_live = [&live](const auto& member) { return live.contains(member.node); };
  // Only the first live replica reports an outage of its partition.
  const auto reports_here = [&](RaftGroupId group) {
    const GroupPlace* const place = image->FindGroup(group);
    if (place == nullptr) return group == kMetadataGroup && *live.begin() == options_.self;
    const auto first = std::ranges::find_if(place->image().replicas, is_live);
    return first != place->image().replicas.end() && first->node == options_.self;
  };
  for (const RaftGroupId group : history_.CountOutages(options_.clock.Mono(), reports_here)) {
    const GroupPlace* const place = image->FindGroup(group);
    if (place == nullptr) continue;
    const std::vector<ReplicaImage>& replicas = place->image().replicas;
    LogChange(*place, absl::StrCat("no leader, with ", std::ranges::count_if(replicas, is_live),
                                   " of ", replicas.size(), " replicas reachable"));
  }
  const auto reachable = static_cast<size_t>(std::ranges::count_if(image->voters(), is_live));
  const bool majority = 2 * reachable > image->voters().size();
  if (std::exchange(has_majority_, majority) == majority) return;
  if (majority) return LogInfo("a majority of the metadata voters is reachable again");
  LogWarn("only {} of {} metadata voters are reachable: without a majority there is no controller",
          reachable, image->voters().size());
}

}  // namespace garam
