// The part of Cluster that announces, counts and logs changes of leaders and ISRs.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/cluster/cluster.h"
#include "common/logging.h"

namespace garam {
namespace {

// Changes within this time share their lines in the log.
constexpr Duration kChangesGatherFor = Millis(100);

const MetricFamily kFailedFolders{
    MetricKind::kGauge,
    {"kafka_log_logmanager_offlinelogdirectorycount", "folders",
     "1 while some replica of this broker cannot write to the data folder",
     "sum(kafka_log_logmanager_offlinelogdirectorycount) > 0"}};
const MetricFamily kFailedReplicas{
    MetricKind::kGauge,
    {"kafka_server_replicamanager_offlinereplicacount", "replicas",
     "Replicas of this broker that cannot write, as with a full or failed disk",
     "sum(kafka_server_replicamanager_offlinereplicacount) > 0"}};

std::string WhyElected(const LeaderHistory::Changes& changes, NodeId self) {
  if (changes.elected == "start") return "this broker is the leader";
  const std::string became = "this broker became the leader, because ";
  if (changes.elected == "unclean") {
    return became + "an unclean election was allowed; records may be lost";
  }
  if (changes.previous_leader == self) return became + "it has a majority again";
  return absl::StrCat(became, "broker ", changes.previous_leader.value(),
                      changes.elected == "transfer" ? " handed over" : " was lost");
}

}  // namespace

// From any shard: what a replica here has learnt of its group's leadership.
void Cluster::Announce(const LeaderState& state) {
  const std::shared_ptr<const MetadataImage> now = image();
  const GroupPlace* const place = now->FindGroup(state.group);
  if (place != nullptr || state.group == kMetadataGroup) {
    const LeaderHistory::Changes changes =
        history_.Heard(state, place == nullptr ? kMetadataTopic : place->topic->name,
                       leaders_.Get(state.group).isr, env_.clock.Mono());
    if (place != nullptr) LogChanges(*place, changes);
  }
  // A leader that lost its majority steps down within its term.
  if (state.leader != self_) leaders_.Resign(self_, state.group, state.term);
  if (!leaders_.Merge(state) || state.leader != self_) return;
  env_.executor.Post([this, state] { nodes_->Push(state); });
}

void Cluster::Forget(RaftGroupId group) {
  leaders_.Forget(group);
  history_.Forget(group);
}

void Cluster::CollectMetrics(MetricSink& sink) {
  const std::shared_ptr<const MetadataImage> now = image();
  const auto exists = [&now](const std::string& topic) {
    return topic == kMetadataTopic || now->FindTopic(topic) != nullptr;
  };
  history_.CollectMetrics(exists, sink);
  nodes_->CollectMetrics(sink);
  const size_t failed = leaders_.FailedOf(self_).size();
  sink.Add(kFailedReplicas, failed);
  sink.Add(kFailedFolders, failed > 0);
}

void Cluster::LogChanges(const GroupPlace& place, const LeaderHistory::Changes& changes) {
  if (!changes.elected.empty()) LogChange(place, WhyElected(changes, self_));
  for (const NodeId node : changes.left_isr) {
    const PartitionImage& partition = place.image();
    const bool stays = std::ranges::count(partition.destination(), node, &ReplicaImage::node) > 0;
    const char* const why = !stays                   ? "the partition was reassigned"
                            : !nodes_->IsThere(node) ? "it is unreachable"
                                                     : "it is behind, stopping or cannot write";
    LogChange(place, absl::StrCat("broker ", node.value(), " left the ISR, because ", why));
  }
  for (const NodeId node : changes.joined_isr) {
    LogChange(place, absl::StrCat("broker ", node.value(), " caught up and joined the ISR"));
  }
}

void Cluster::LogChange(const GroupPlace& place, std::string change) {
  if (!LogEnabled(LogLevel::kInfo)) return;
  if (!changes_.Add(std::move(change), absl::StrCat(place.topic->name, "-", place.partition)))
    return;
  env_.executor.Post(
      [this] { write_changes_.ArmNoLaterThan(env_.clock.Mono() + kChangesGatherFor); });
}

void Cluster::WriteChanges() {
  for (const std::string& line : changes_.TakeLines()) LogInfo("{}", line);
}

void Cluster::LogOutages() {
  if (!ready_) return;
  const std::shared_ptr<const MetadataImage> now = image();
  const std::set<NodeId> live = nodes_->live();
  const auto is_live = [&live](const auto& member) { return live.contains(member.node); };
  // The first live replica speaks for the partition.
  const auto counts_here = [&](RaftGroupId group) {
    const GroupPlace* const place = now->FindGroup(group);
    if (place == nullptr) return group == kMetadataGroup && *live.begin() == self_;
    const auto first = std::ranges::find_if(place->image().replicas, is_live);
    return first != place->image().replicas.end() && first->node == self_;
  };
  for (const RaftGroupId group : history_.CountOutages(env_.clock.Mono(), counts_here)) {
    const GroupPlace* const place = now->FindGroup(group);
    if (place == nullptr) continue;
    const std::vector<ReplicaImage>& replicas = place->image().replicas;
    LogChange(*place, absl::StrCat("no leader, with ", std::ranges::count_if(replicas, is_live),
                                   " of ", replicas.size(), " replicas reachable"));
  }
  const auto reachable = static_cast<size_t>(std::ranges::count_if(now->voters(), is_live));
  const bool majority = 2 * reachable > now->voters().size();
  if (std::exchange(has_majority_, majority) == majority) return;
  if (majority) return LogInfo("a majority of the metadata voters is reachable again");
  LogWarn("only {} of {} metadata voters are reachable: without a majority there is no controller",
          reachable, now->voters().size());
}

}  // namespace garam
