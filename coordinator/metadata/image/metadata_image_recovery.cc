// The commands with which a MetadataImage recovers from the loss of a majority.
#include <algorithm>
#include <utility>

#include "common/check.h"
#include "common/status.h"
#include "coordinator/metadata/image/metadata_codec.h"
#include "coordinator/metadata/image/metadata_image.h"
#include "proto/metadata.pb.h"

namespace garam {
namespace {

// The lost brokers may have assigned ids in commands that no survivor has received.
constexpr int64_t kProducerIdsSkipped = 1'000'000'000;
constexpr uint64_t kGroupIdsSkipped = 1'000'000;  // storage::GroupInKeys relies on it.

}  // namespace

void MetadataImage::Change(const metadata::FenceBrokers& command, Applied& applied) {
  for (const metadata::UnregisterBroker& broker : command.brokers()) {
    const auto [node, incarnation] = FromProto(broker);
    fenced_.emplace(node, incarnation);
    const BrokerImage* const registered = FindNode(node);
    if (registered != nullptr && registered->incarnation == incarnation) EraseNode(node);
  }
  std::erase_if(voters_, [this](const FormationVoter& voter) {
    return fenced_.contains({voter.node, voter.incarnation});
  });
  members_index_ = applied_index_;
  FillVoters();
  for (const metadata::UnregisterBroker& broker : command.brokers()) {
    const auto is_it = [lost = FromProto(broker)](const FormationVoter& voter) {
      return NodeIncarnation(voter.node, voter.incarnation) == lost;
    };
    GARAM_CHECK(std::ranges::none_of(voters_, is_it), "the fenced node {} votes", broker.node());
  }
  next_producer_id_ = std::min(next_producer_id_, INT64_MAX / 2) + kProducerIdsSkipped;
  topics_.set_next_group(RaftGroupId(next_group().value() + kGroupIdsSkipped));
  applied.brokers_changed = true;
}

// Every replica becomes a new member of the Raft group, so that the earlier members' messages and
// votes no longer count. The partition then moves to these replicas as in a reassignment.
absl::Status MetadataImage::Change(const metadata::RecoverPartition& command, Applied& applied) {
  const GroupPlace* const place = FindGroup(RaftGroupId(command.group()));
  if (place == nullptr) {
    return MakeError(Errc::kUnknownTopic, "the partition to be recovered has been deleted");
  }
  std::vector<ReplicaImage> replicas = FromProto(command.replicas());
  PartitionRecovery recovery = FromProto(command.recovery());
  if (!AreReplicas(replicas) ||
      !std::ranges::contains(replicas, recovery.leader, &ReplicaImage::node)) {
    return MakeError(Errc::kInvalidReplicaAssignment,
                     "a recovery needs replicas on different brokers, including its leader");
  }
  recovery.index = applied_index_;
  for (ReplicaImage& replica : replicas) replica.since = applied_index_;
  GARAM_CHECK(place->image().group == RaftGroupId(command.group()));
  TopicImage topic = *place->topic;
  topic.partitions[static_cast<size_t>(place->partition)] = {
      .group = RaftGroupId(command.group()),
      .replicas = replicas,
      .target = replicas,
      .wish = applied_index_,
      .recovery = recovery,
      .replicas_wanted = command.replicas_wanted()};
  applied.changed_topics.push_back(topic.id);
  topics_.Put(std::move(topic));
  return absl::OkStatus();
}

}  // namespace garam
