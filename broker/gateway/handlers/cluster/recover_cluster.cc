// RecoverCluster (Garam only): plans a recovery from the loss of brokers, and carries it out on
// request (docs/design/recovery.md). The response waits until the partitions have leaders.
#include "proto/kafka/recover_cluster.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/leader_wait.h"
#include "common/status.h"
#include "coordinator/metadata/controller/recovery.h"

namespace garam {
namespace {

using kafka::RecoverClusterRequest;
using kafka::RecoverClusterResponse;

class RecoveryOperation : public std::enable_shared_from_this<RecoveryOperation> {
 public:
  RecoveryOperation(RequestPtr request, const RecoverClusterRequest& message)
      : request_(std::move(request)),
        broker_(request_->broker()),
        shard_(request_->services().shard),
        deadline_(broker_.clock().Mono() + Millis(std::max(message.timeout_ms, 0))),
        execute_(message.execute),
        recover_{.allow_empty = message.allow_empty} {
    for (const int32_t node : message.lost_brokers) lost_.emplace(node);
  }

  // The plan visits every partition of the cluster, so the pool makes it.
  void Start() {
    const absl::Status access =
        CheckAccess(*request_, AclOperation::kAlter, AclResource::Cluster());
    if (!access.ok()) return Respond(access);
    broker_.heavy_pool(shard_).Submit([self = shared_from_this()]() mutable {
      absl::Status planned = self->Plan();
      Executor& home = self->broker_.executor(self->shard_);
      home.Post([self = std::move(self), planned = std::move(planned)] {
        planned.ok() && self->execute_ ? self->Fence() : self->Respond(planned);
      });
    });
  }

 private:
  absl::Status Plan() {
    const std::shared_ptr<const MetadataImage> image = broker_.image();
    const ReplicaView view = broker_.replica_view();
    ASSIGN_OR_RETURN(fence_, PlanFencing(*image, lost_, view));
    for (const auto& [node, incarnation] : fence_.brokers) {
      response_.fenced_brokers.push_back(node.value());
    }
    response_.metadata_survivor = fence_.successor.value();
    planned_from_ = image;
    absl::Status status;
    image->ForEachTopic([&](const std::shared_ptr<const TopicImage>& topic) {
      for (size_t i = 0; i < topic->partitions.size(); ++i) {
        status.Update(PlanPartition(*image, view, *topic, static_cast<int32_t>(i)));
      }
    });
    return status;
  }

  absl::Status PlanPartition(const MetadataImage& image, const ReplicaView& view,
                             const TopicImage& topic, int32_t index) {
    const PartitionImage& partition = *topic.Find(index);
    const bool has_leader = view.leader(partition.group).first != kNoNode;
    const auto is_lost = [&](const ReplicaImage& replica) {
      const NodeIncarnation broker(replica.node, replica.incarnation);
      return image.fenced().contains(broker) || std::ranges::contains(fence_.brokers, broker);
    };
    if (has_leader && std::ranges::none_of(partition.replicas, is_lost)) return absl::OkStatus();
    auto& planned = response_.partitions.emplace_back();
    planned.topic = topic.name;
    planned.partition_index = index;
    planned.has_leader = has_leader;
    if (has_leader) return absl::OkStatus();
    const Survivors survivors = FindSurvivors(image, partition, view);
    if (survivors.unreported) {
      return MakeError(Errc::kLeaderNotReady, NotReported(*survivors.unreported, topic, index));
    }
    planned.survivor = survivors.best.value();
    planned.end_offset = survivors.log.end_offset.value();
    planned.was_leader = survivors.log.was_leader;
    if (survivors.best != kNoNode || recover_.allow_empty) {
      recover_.groups.push_back(partition.group);
      positions_.push_back(response_.partitions.size() - 1);
    }
    return absl::OkStatus();
  }

  void Fence() {
    broker_.AskController(fence_, deadline_, shard_,
                          [self = shared_from_this()](const absl::Status& fenced) {
                            fenced.ok() ? self->OnFenced() : self->Respond(fenced);
                          });
  }

  void OnFenced() {
    if (!response_.fenced_brokers.empty()) {
      AuditChange(*request_, fmt::format("fenced the lost brokers {}",
                                         absl::StrJoin(response_.fenced_brokers, ",")));
    }
    // The successor has also committed the end of its log, which the plan could not include.
    if (fence_.successor != kNoNode &&
        broker_.image()->partition_count() != planned_from_->partition_count()) {
      return Respond(MakeError(Errc::kLeaderNotReady, "the recovered metadata needs a new plan"));
    }
    if (recover_.groups.empty()) return Respond(absl::OkStatus());
    broker_.AskController(recover_, deadline_, shard_,
                          [self = shared_from_this()](const std::vector<absl::Status>& results) {
                            self->OnRecovered(results);
                          });
  }

  void OnRecovered(const std::vector<absl::Status>& results) {
    std::vector<RaftGroupId> awaited;
    std::vector<TopicPartition> recovered;
    for (size_t i = 0; i < results.size(); ++i) {
      auto& partition = response_.partitions[positions_[i]];
      partition.error_code = ToErrorCode(results[i]);
      if (results[i].ok()) {
        awaited.push_back(recover_.groups[i]);
        recovered.emplace_back(partition.topic, partition.partition_index);
      } else {
        partition.error_message = std::string(results[i].message());
      }
    }
    AuditPartitionChanges(*request_, "recovered", recovered);
    auto left = std::make_shared<std::vector<RaftGroupId>>(std::move(awaited));
    const auto all_have_leaders = [left, &broker = broker_, view = broker_.replica_view()] {
      while (!left->empty() && (view.leader(left->back()).first != kNoNode ||
                                broker.image()->IsDeleted(left->back()))) {
        left->pop_back();
      }
      return left->empty();
    };
    WhenHolds(request_, deadline_, all_have_leaders, [self = shared_from_this(), left] {
      self->Respond(left->empty() ? absl::OkStatus() : self->NoLeaderYet(left->back()));
    });
  }

  absl::Status NoLeaderYet(RaftGroupId group) const {
    const auto at = std::ranges::find(recover_.groups, group) - recover_.groups.begin();
    const auto& partition = response_.partitions[positions_[static_cast<size_t>(at)]];
    return MakeError(Errc::kTimedOut, fmt::format("partition {}-{} has no leader yet",
                                                  partition.topic, partition.partition_index));
  }

  void Respond(const absl::Status& status) {
    response_.error_code = ToErrorCode(status);
    if (!status.ok()) {
      response_.error_message = std::string(status.message());
      // A full or hung disk may be the reason for a timeout.
      const std::string problem =
          ErrcOf(status) == Errc::kTimedOut ? broker_.cluster_problem() : "";
      if (!problem.empty()) *response_.error_message += "; " + problem;
      response_.partitions.clear();
    }
    request_->Answer(response_);
  }

  const RequestPtr request_;
  Broker& broker_;
  const size_t shard_;
  const MonoTime deadline_;
  const bool execute_;
  std::set<NodeId> lost_;
  std::shared_ptr<const MetadataImage> planned_from_;
  FenceBrokers fence_;
  RecoverPartitions recover_;
  std::vector<size_t> positions_;  // In the response, for each of recover_.groups.
  RecoverClusterResponse response_;
};

}  // namespace

void HandleRecoverCluster(RequestPtr request) {
  const auto message = request->Decode<RecoverClusterRequest>();
  if (!message.has_value()) return;
  std::make_shared<RecoveryOperation>(std::move(request), *message)->Start();
}

}  // namespace garam
