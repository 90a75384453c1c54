// DescribeShareGroupOffsets: returns the stored start offsets of share groups, and their lag
// (KIP-1226).
#include "proto/kafka/describe_share_group_offsets.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/gateway/handlers/group_calls.h"
#include "broker/gateway/handlers/groups/group_features.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/share/share_offsets.h"
#include "broker/share/share_service.h"
#include "common/types/partial_responses.h"

namespace garam {
namespace {

using kafka::DescribeShareGroupOffsetsRequest;
using kafka::DescribeShareGroupOffsetsResponse;

constexpr int16_t kFirstVersionWithShareLag = 1;

struct ShareProgress {
  Offset start{-1};
  int32_t leader_epoch = 0;
  int64_t finished_count = 0;
  Term log_epoch{0};  // The newest epoch of the log that `start` refers to. 0 if it is unknown.
};
using ShareProgresses = std::map<TopicIdPartition, ShareProgress>;
using WantedSharePartitions = std::optional<std::vector<TopicIdPartition>>;  // Unset: all.

Term LogEpochOf(const StoredShareState& stored) {
  if (!stored.state.epochs.empty()) return stored.state.epochs.front().epoch;
  return stored.revoked ? Term(0) : stored.owner.leader_epoch;
}

// The group cannot have finished records of a later epoch than its state's. The stored state says
// otherwise between a truncation and the next load.
ShareProgress WithoutLaterEpochs(ShareProgress progress, const std::vector<EpochStart>& log) {
  if (progress.log_epoch <= Term(0)) return progress;
  for (const auto& [epoch, first] : log) {
    if (epoch <= progress.log_epoch) break;
    progress.start = std::min(progress.start, first);
    progress.finished_count = std::min(progress.finished_count, first - progress.start);
  }
  return progress;
}

absl::StatusOr<ShareProgresses> CollectShareProgress(const GroupCoordinator& groups,
                                                     const std::string& group,
                                                     const WantedSharePartitions& wanted) {
  ASSIGN_OR_RETURN(const StoredShareStates* const states, groups.shares().StatesOf(group));
  ShareProgresses found;
  if (states == nullptr) return found;
  const auto add = [&](const TopicIdPartition& partition, const StoredShareState& stored) {
    found[partition] = {stored.state.start, std::max(0, stored.owner.leader_epoch.value()),
                        stored.state.finished_count(), LogEpochOf(stored)};
  };
  if (!wanted) {
    for (const auto& [partition, stored] : *states) add(partition, stored);
    return found;
  }
  for (const TopicIdPartition& partition : *wanted) {
    if (const auto stored = states->find(partition); stored != states->end()) {
      add(partition, stored->second);
    }
  }
  return found;
}

class DescribeShareOffsetsOperation
    : public std::enable_shared_from_this<DescribeShareOffsetsOperation> {
 public:
  explicit DescribeShareOffsetsOperation(RequestPtr request)
      : request_(std::move(request)), image_(request_->broker().image()) {}

  void Start(const DescribeShareGroupOffsetsRequest& message) {
    PartialResponses parts([self = shared_from_this()] { self->AddLagAndRespond(); });
    response_.groups.reserve(message.groups.size());  // The callbacks refer to its elements.
    std::set<std::string_view> described_whole;
    for (const auto& named : message.groups) {
      // Repeating such a group would make a large response out of a small request.
      if (!named.topics && !described_whole.insert(named.group_id).second) continue;
      response_.groups.emplace_back().group_id = named.group_id;
      Describe(named, response_.groups.back(), parts);
    }
    parts.AllRequested();
  }

 private:
  using NamedGroup = DescribeShareGroupOffsetsRequest::DescribeShareGroupOffsetsRequestGroup;
  using GroupResult = DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponseGroup;
  using PartitionResult =
      DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponsePartition;

  // A partition that needs its end offset.
  struct Lag {
    PartitionResult* result;
    ShareProgress stored;
  };

  void Describe(const NamedGroup& named, GroupResult& group, PartialResponses& parts) {
    absl::Status admitted = CheckShareGroupsEnabled(*request_);
    if (admitted.ok()) {
      admitted =
          CheckAccess(*request_, AclOperation::kDescribe, AclResource::Group(group.group_id));
    }
    if (!admitted.ok()) return SetErrorAndMessage(group, admitted);
    WantedSharePartitions wanted;
    if (named.topics) wanted = AddNamedPartitions(named, group);
    CallCoordinator<ShareProgresses>(
        *request_, group.group_id,
        [id = group.group_id, wanted = std::move(wanted)](const GroupCoordinator& groups,
                                                          DoneWith<ShareProgresses> done) {
          std::move(done)(CollectShareProgress(groups, id, wanted));
        },
        parts.Expect([this, &group,
                      wants_all = !named.topics](const absl::StatusOr<ShareProgresses>& found) {
          SetErrorAndMessage(group, found.status());
          if (!found.ok()) return group.topics.clear();
          if (wants_all) AddStoredPartitions(*found, group);
          Fill(*found, group);
        }));
  }

  // Returns those that may have a state. As in Kafka, an unknown topic or partition is no error.
  std::vector<TopicIdPartition> AddNamedPartitions(const NamedGroup& named, GroupResult& group) {
    std::vector<TopicIdPartition> wanted;
    for (const auto& [name, indexes] : *named.topics) {
      auto& result = group.topics.emplace_back();
      result.topic_name = name;
      const absl::Status access =
          CheckAccess(*request_, AclOperation::kDescribe, AclResource::Topic(name));
      const auto topic = access.ok() ? image_->FindTopic(result.topic_name) : nullptr;
      if (topic != nullptr) result.topic_id = topic->id;
      for (const int32_t index : indexes) {
        PartitionResult& partition = result.partitions.emplace_back();
        partition.partition_index = index;
        partition.start_offset = -1;
        if (topic == nullptr) {
          SetErrorAndMessage(partition, access);
        } else {
          wanted.emplace_back(topic->id, index);
        }
      }
    }
    return wanted;
  }

  // Leaves out deleted topics, and those that the caller may not describe.
  void AddStoredPartitions(const ShareProgresses& found, GroupResult& group) {
    std::optional<TopicId> last;
    bool is_visible = false;
    for (const auto& [partition, progress] : found) {
      if (std::exchange(last, partition.first) != partition.first) {
        const auto topic = image_->FindTopic(partition.first);
        is_visible = topic != nullptr && AllowedQuietly(*request_, AclOperation::kDescribe,
                                                        AclResource::Topic(topic->name));
        if (is_visible) group.topics.push_back({topic->name, topic->id, {}});
      }
      if (is_visible)
        group.topics.back().partitions.emplace_back().partition_index = partition.second;
    }
  }

  void Fill(const ShareProgresses& found, GroupResult& group) {
    for (auto& topic : group.topics) {
      for (PartitionResult& partition : topic.partitions) {
        const auto progress = found.find({topic.topic_id, partition.partition_index});
        if (progress == found.end()) continue;
        partition.start_offset = progress->second.start.value();
        partition.leader_epoch = progress->second.leader_epoch;
        if (partition.start_offset < 0) continue;
        lags_.push_back({&partition, progress->second});
        lag_partitions_.emplace_back(topic.topic_name, partition.partition_index);
      }
    }
  }

  void AddLagAndRespond() {
    if (lags_.empty() || request_->version() < kFirstVersionWithShareLag) {
      return request_->Answer(response_);
    }
    request_->broker().shares().backend().FindEndOffsets(
        std::move(lag_partitions_), request_->services().shard,
        [self = shared_from_this()](const std::vector<absl::StatusOr<ShareBackend::LogEnd>>& ends) {
          for (size_t i = 0; i < ends.size(); ++i) SetLag(self->lags_[i], ends[i]);
          self->request_->Answer(self->response_);
        });
  }

  static void SetLag(const Lag& lag, const absl::StatusOr<ShareBackend::LogEnd>& end) {
    if (!end.ok()) return SetErrorAndMessage(*lag.result, end.status());
    const ShareProgress progress = WithoutLaterEpochs(lag.stored, end->epochs);
    lag.result->start_offset = progress.start.value();
    // A reset may put the start beyond the end.
    const int64_t remaining = end->offset - progress.start;
    lag.result->lag = remaining > progress.finished_count ? remaining - progress.finished_count : 0;
  }

  const RequestPtr request_;
  const std::shared_ptr<const MetadataImage> image_;
  DescribeShareGroupOffsetsResponse response_;
  std::vector<Lag> lags_;
  std::vector<TopicPartition> lag_partitions_;  // One per element of `lags_`.
};

}  // namespace

void HandleDescribeShareGroupOffsets(RequestPtr request) {
  const auto message = request->Decode<DescribeShareGroupOffsetsRequest>();
  if (!message.has_value()) return;
  std::make_shared<DescribeShareOffsetsOperation>(std::move(request))->Start(*message);
}

}  // namespace garam
