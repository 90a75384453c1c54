// Common code of ShareFetch and ShareAcknowledge: the checks of the member, the
// acknowledgements, leader hints and the end of a session.
//
// Threads: the request's shard.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/leader_hints.h"
#include "broker/gateway/request.h"
#include "broker/gateway/share_sessions.h"
#include "broker/share/share_service.h"

namespace garam {

// Whether `id` has 1 to 36 characters.
bool IsValidShareMemberId(std::string_view id);

// Checks the feature, both IDs and the right to read the group, in Kafka's order.
absl::StatusOr<ShareMember> CheckShareMember(Request& request,
                                             std::optional<std::string_view> group_id,
                                             std::optional<std::string_view> member_id);

// kInvalidRequest for more partitions than a share session can have.
absl::Status CheckSharePartitionCount(size_t partitions);

template <class Topic>
size_t CountSharePartitions(const std::vector<Topic>& topics) {
  size_t count = 0;
  for (const Topic& topic : topics) count += topic.partitions.size();
  return count;
}

// The acknowledgements of one partition, and their outcome.
struct ShareAcknowledgeItem {
  ShareSessions::Key key;
  std::vector<Acknowledgement> acknowledgements{};
  absl::Status status{};
};
using ShareAcknowledgeItems = std::vector<ShareAcknowledgeItem>;

// Sorts the items by partition. As in Kafka, the last one of a repeated partition counts.
void SortShareAcknowledgeItems(ShareAcknowledgeItems& items);

// Returns one item for each distinct partition in the topics of a request, in ascending order.
template <class Topic>
ShareAcknowledgeItems ReadShareAcknowledgeItems(const std::vector<Topic>& topics) {
  ShareAcknowledgeItems items;
  for (const Topic& topic : topics) {
    for (const auto& partition : topic.partitions) {
      items.push_back({.key = {topic.topic_id, partition.partition_index}});
      std::vector<Acknowledgement>& acknowledgements = items.back().acknowledgements;
      acknowledgements.reserve(partition.acknowledgement_batches.size());
      for (const auto& batch : partition.acknowledgement_batches) {
        std::vector<AcknowledgeType> types(batch.acknowledge_types.size());
        std::ranges::transform(batch.acknowledge_types, types.begin(),
                               [](int8_t type) { return static_cast<AcknowledgeType>(type); });
        acknowledgements.push_back(
            {Offset(batch.first_offset), Offset(batch.last_offset), std::move(types)});
      }
    }
  }
  SortShareAcknowledgeItems(items);
  return items;
}

// Checks the items and passes them to the share service before it returns. `done` receives them
// with their statuses, possibly at once. `renews` is the request's IsRenewAck.
void AcknowledgeShareItems(Request& request, const ShareMember& member, ShareAcknowledgeItems items,
                           bool renews, absl::AnyInvocable<void(ShareAcknowledgeItems) &&> done);

// Releases the records of a session that has ended.
void ReleaseShareSession(Broker& broker, const ShareSessions::Ended& session);

// The AcquisitionLockTimeoutMs of a response.
int32_t ShareLockTimeoutMs(Request& request, const ShareMember& member);

// Appends a partition to a response. The partitions of a topic must be consecutive.
template <class Response>
auto& AppendSharePartition(Response& response, const ShareSessions::Key& key) {
  if (response.responses.empty() || response.responses.back().topic_id != key.topic_id) {
    response.responses.emplace_back().topic_id = key.topic_id;
  }
  auto& partition = response.responses.back().partitions.emplace_back();
  partition.partition_index = key.partition;
  return partition;
}

// Sets the partition's current leader if `error` asks for one (KIP-951). Clients take every value
// but -1 for a leader, including the field's default.
template <class PartitionData>
void AddShareLeaderHint(LeaderHints& hints, const ShareSessions::Key& key,
                        const absl::Status& error, PartitionData& partition) {
  if (!LeaderHints::Wanted(error)) return;
  const std::optional<LeaderHint> hint = hints.Find(key.topic_id, {}, key.partition);
  partition.current_leader.leader_id = hint ? hint->leader.value() : -1;
  partition.current_leader.leader_epoch = hint ? hint->epoch.value() : -1;
}

// Responds with an error for the whole request.
template <class Response>
void RefuseShareRequest(Request& request, const absl::Status& error) {
  Response response;
  response.error_code = ToErrorCode(error);
  response.error_message = std::string(error.message());
  request.Answer(response);
}

}  // namespace garam
