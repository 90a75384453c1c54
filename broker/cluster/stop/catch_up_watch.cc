#include "broker/cluster/stop/catch_up_watch.h"

#include <algorithm>
#include <memory>

#include "absl/strings/str_cat.h"
#include "common/run_in_steps.h"
#include "coordinator/metadata/image/partition_state.h"

namespace garam {
namespace {

constexpr Duration kCatchUpPassInterval = Millis(200);
constexpr int kVisitedPerStep = 500;

constexpr char kBehindOnMetadata[] = "catching up with the cluster metadata";

}  // namespace

bool HasCaughtUp(NodeId node, const PartitionImage& partition, const LeaderState& state) {
  const std::vector<ReplicaImage>& destination = partition.destination();
  const auto wanted = std::ranges::find(destination, node, &ReplicaImage::node);
  if (wanted == destination.end() || state.leader == node) return true;
  const auto present = std::ranges::find(partition.replicas, node, &ReplicaImage::node);
  if (present == partition.replicas.end()) return IsBeingReassigned(partition);
  return present->incarnation == wanted->incarnation && state.leader != kNoNode &&
         state.isr_version > 0 && std::ranges::contains(state.isr, node);
}

std::string CatchUpWatch::Problem() const {
  const MutexLock lock(mutex_);
  return problem_;
}

void CatchUpWatch::BeginPass() {
  // Without a controller, the stored metadata has to do.
  if (!env_.registration.caught_up_once() && !env_.registration.has_timed_out()) {
    return EndPass(kBehindOnMetadata);
  }
  unvisited_ = std::exchange(pending_, {});
  behind_ = 0;
  if (!is_list_final_) ListNewPartitions();
  RunInSteps(env_.executor, [this, owner = lifetime_.token()] { return !owner.ended() && Step(); });
}

// Partitions that are created after the metadata has caught up start in sync.
void CatchUpWatch::ListNewPartitions() {
  is_list_final_ = env_.registration.caught_up_once();
  const std::shared_ptr<const MetadataImage> image = env_.metadata.image();
  if (image->next_group() == listed_until_) return;
  image->ForEachTopic([this](const std::shared_ptr<const TopicImage>& topic) {
    for (const PartitionImage& partition : topic->partitions) {
      if (partition.group >= listed_until_) unvisited_.push_back(partition.group);
    }
  });
  listed_until_ = image->next_group();
}

bool CatchUpWatch::Step() {
  const NodeId self = env_.config.node_id;
  const std::shared_ptr<const MetadataImage> image = env_.metadata.image();
  const bool has_just_started = env_.processes.HasJustStarted(self, env_.clock.Mono());
  for (int left = kVisitedPerStep; left > 0 && !unvisited_.empty(); --left) {
    const RaftGroupId group = unvisited_.back();
    unvisited_.pop_back();
    const GroupPlace* const place = image->FindGroup(group);
    LeaderState state = env_.state_of(group);
    if (has_just_started) state.isr_version = 0;
    if (place == nullptr || HasCaughtUp(self, place->image(), state)) continue;
    pending_.push_back(group);
    if (state.leader != kNoNode || !IsStranded(group)) ++behind_;
  }
  if (!unvisited_.empty()) return true;
  if (behind_ > 0) {
    const auto failed = std::ranges::count_if(
        pending_, [&](RaftGroupId group) { return env_.leaders.HasFailed(self, group); });
    EndPass(failed > 0 ? absl::StrCat("this broker cannot open or write ", failed,
                                      " of its replicas: read its log")
                       : absl::StrCat("replicas that are still catching up: ", behind_));
  } else {
    EndPass(IsVoterBeingReplaced() ? kBehindOnMetadata : "");
  }
  return false;
}

// A replica reports that it has no leader only after an ordinary election would have ended. It then
// also serves reads, if it can.
bool CatchUpWatch::IsStranded(RaftGroupId group) const {
  const NodeId self = env_.config.node_id;
  return env_.leaders.leaderless().ReportsOf(group).contains(self) ||
         env_.leaders.HasFailed(self, group);
}

// Whether the metadata group still counts this node's lost data directory as a voter.
bool CatchUpWatch::IsVoterBeingReplaced() const {
  const raft::Core& core = env_.metadata.replica()->core();
  const raft::Configuration& members = core.configuration();
  return core.has_live_leader() && members.IsVoter(core.self()) &&
         !members.MayStand(core.self(), core.incarnation());
}

void CatchUpWatch::EndPass(std::string problem) {
  const bool is_last = problem.empty() && is_list_final_ && pending_.empty();
  {
    const MutexLock lock(mutex_);
    problem_ = std::move(problem);
  }
  if (is_last) return;
  env_.executor.PostAt(env_.clock.Mono() + kCatchUpPassInterval,
                       lifetime_.Guard([this] { BeginPass(); }));
}

}  // namespace garam
