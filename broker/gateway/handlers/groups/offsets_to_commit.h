// The common part of OffsetCommit and TxnOffsetCommit: validates a request's offsets, and builds
// the response for each partition.
//
// Threads: the request's shard.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/broker.h"
#include "broker/gateway/access.h"
#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/group_calls.h"
#include "common/status.h"
#include "common/text/utf16.h"
#include "coordinator/groups/base/group_types.h"

namespace garam {

template <class Response>
class OffsetsToCommit {
 public:
  // `by_id`: the request has topic ids instead of names. `expire_ms`: see
  // CommittedOffset::expire_timestamp_ms.
  OffsetsToCommit(Broker& broker, bool by_id, int64_t expire_ms = -1)
      : image_(broker.image()),
        metadata_length_max_(broker.config().groups.limits.offset_metadata_length_max),
        now_ms_(broker.clock().WallMs()),
        expire_ms_(expire_ms),
        by_id_(by_id) {}

  // `group_access` is the result of the checks on the group and the transactional id.
  template <class Topic>
  void AddTopic(Request& request, const absl::Status& group_access, const Topic& topic) {
    const std::shared_ptr<const TopicImage> known =
        by_id_ ? image_->FindTopic(topic.topic_id) : image_->FindTopic(std::string(topic.name));
    absl::Status access = group_access;
    if (access.ok() && (known != nullptr || !by_id_)) {
      const std::string_view name = by_id_ ? std::string_view(known->name) : topic.name;
      access = CheckAccess(request, AclOperation::kRead, AclResource::Topic(name));
    }
    auto& topic_result = response_.topics.emplace_back();
    topic_result.name = topic.name;
    topic_result.topic_id = topic.topic_id;
    for (const auto& partition : topic.partitions) {
      auto& result = topic_result.partitions.emplace_back();
      result.partition_index = partition.partition_index;
      const absl::Status status = access.ok() ? Check(known.get(), partition) : access;
      result.error_code = ToErrorCode(status);
      if (status.ok()) Add(*known, partition);
    }
  }

  // The offsets that passed validation.
  std::vector<std::pair<TopicPartition, CommittedOffset>>& offsets() { return offsets_; }

  // Returns the response, with `status` as the result of the offsets that passed validation.
  Response& BuildResponse(const absl::Status& status) {
    for (auto& topic : response_.topics) {
      for (auto& partition : topic.partitions) {
        if (partition.error_code == kafka::ErrorCode::kNone) {
          partition.error_code = ToErrorCode(status);
        }
      }
    }
    return response_;
  }

 private:
  template <class Partition>
  absl::Status Check(const TopicImage* topic, const Partition& partition) const {
    if (topic == nullptr && by_id_) {
      return MakeError(Errc::kUnknownTopicId, "there is no topic with this id");
    }
    if (topic == nullptr || topic->Find(partition.partition_index) == nullptr) {
      return MakeError(Errc::kUnknownTopic, "there is no such partition");
    }
    if (Utf16Length(partition.committed_metadata.value_or("")) > metadata_length_max_) {
      return MakeError(Errc::kOffsetMetadataTooLarge,
                       "the metadata exceeds offset.metadata.max.bytes");
    }
    return absl::OkStatus();
  }

  template <class Partition>
  void Add(const TopicImage& topic, const Partition& partition) {
    CommittedOffset offset;
    offset.offset = Offset(partition.committed_offset);
    offset.leader_epoch = partition.committed_leader_epoch;
    offset.metadata = std::string(partition.committed_metadata.value_or(""));
    offset.commit_timestamp_ms = now_ms_;
    offset.expire_timestamp_ms = expire_ms_;
    offset.topic_id = topic.id;
    offsets_.push_back({{topic.name, partition.partition_index}, std::move(offset)});
  }

  const std::shared_ptr<const MetadataImage> image_;
  const size_t metadata_length_max_;
  const int64_t now_ms_;
  const int64_t expire_ms_;
  const bool by_id_;
  std::vector<std::pair<TopicPartition, CommittedOffset>> offsets_;
  Response response_;
};

// Commits the offsets on the group coordinator of `partition`, and responds to the request.
template <class Response>
void CommitOffsets(const RequestPtr& request, std::shared_ptr<Partition> partition,
                   std::string group, GroupCoordinator::OffsetCommit commit,
                   std::shared_ptr<OffsetsToCommit<Response>> offsets) {
  commit.offsets = std::move(offsets->offsets());
  CallCoordinatorOf<Nothing>(
      *request, std::move(partition),
      [group = std::move(group), commit = std::move(commit)](GroupCoordinator& groups,
                                                             DoneWith<Nothing> done) mutable {
        groups.CommitOffsets(group, std::move(commit),
                             [done = std::move(done)](const absl::Status& status) mutable {
                               std::move(done)(ToNothing(status));
                             });
      },
      [request, offsets = std::move(offsets)](const absl::StatusOr<Nothing>& result) {
        request->Answer(offsets->BuildResponse(result.status()));
      });
}

}  // namespace garam
