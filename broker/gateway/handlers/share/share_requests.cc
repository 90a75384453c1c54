#include "broker/gateway/handlers/share/share_requests.h"

#include <memory>

#include "absl/strings/str_cat.h"
#include "broker/gateway/access.h"
#include "broker/gateway/handlers/groups/group_features.h"
#include "broker/share/delivery_window.h"
#include "common/status.h"
#include "coordinator/groups/base/group_types.h"

namespace garam {
namespace {

// Returns null if the item has nothing to acknowledge.
absl::StatusOr<std::shared_ptr<Partition>> FindAcknowledgedPartition(
    Broker& broker, TopicChecks& topics, const ShareAcknowledgeItem& item, bool renews) {
  absl::StatusOr<std::shared_ptr<Partition>> partition =
      broker.Find(item.key.topic_id, item.key.partition);
  if (!partition.ok() && ErrcOf(partition.status()) == Errc::kUnknownTopicId) return partition;
  RETURN_IF_ERROR(CheckAcknowledgements(item.acknowledgements));
  if (!renews && std::ranges::any_of(item.acknowledgements, &Acknowledgement::has_renewal)) {
    return MakeError(Errc::kInvalidRequest, "a renewal needs IsRenewAck");
  }
  RETURN_IF_ERROR(topics.Check(item.key.topic_id));
  const bool exists = partition.ok() || ErrcOf(partition.status()) == Errc::kNotLeader;
  if (exists && item.acknowledgements.empty()) return std::shared_ptr<Partition>();
  return partition;
}

}  // namespace

// Kafka's limit is in characters. The limit in bytes only matters for text that is not UTF-8.
bool IsValidShareMemberId(std::string_view id) {
  constexpr size_t kCharactersMax = 36;
  constexpr size_t kCharacterBytesMax = 4;
  const auto begins_character = [](char byte) { return (byte & 0xC0) != 0x80; };
  return !id.empty() && id.size() <= kCharactersMax * kCharacterBytesMax &&
         std::cmp_less_equal(std::ranges::count_if(id, begins_character), kCharactersMax);
}

absl::StatusOr<ShareMember> CheckShareMember(Request& request,
                                             std::optional<std::string_view> group_id,
                                             std::optional<std::string_view> member_id) {
  RETURN_IF_ERROR(CheckShareGroupsEnabled(request));
  if (!group_id) return MakeError(Errc::kInvalidRequest, "the group ID is null");
  RETURN_IF_ERROR(CheckAccess(request, AclOperation::kRead, AclResource::Group(*group_id)));
  if (!member_id || !IsValidShareMemberId(*member_id)) {
    return MakeError(Errc::kInvalidRequest, "the member ID must have 1 to 36 characters");
  }
  return ShareMember{std::string(*group_id), std::string(*member_id)};
}

absl::Status CheckSharePartitionCount(size_t partitions) {
  if (partitions <= ShareSessions::kPartitionsMax) return absl::OkStatus();
  return MakeError(
      Errc::kInvalidRequest,
      absl::StrCat("the request has more than ", ShareSessions::kPartitionsMax, " partitions"));
}

void SortShareAcknowledgeItems(ShareAcknowledgeItems& items) {
  if (items.size() < 2) return;
  std::ranges::reverse(items);
  std::ranges::stable_sort(items, {}, &ShareAcknowledgeItem::key);
  items.erase(std::ranges::unique(items, {}, &ShareAcknowledgeItem::key).begin(), items.end());
}

void AcknowledgeShareItems(Request& request, const ShareMember& member, ShareAcknowledgeItems items,
                           bool renews, absl::AnyInvocable<void(ShareAcknowledgeItems) &&> done) {
  TopicChecks topics(request, AclOperation::kRead);
  std::vector<ShareService::PartitionAcknowledgements> valid;
  std::vector<size_t> positions;  // The index in `items` of each element of `valid`.
  for (size_t i = 0; i < items.size(); ++i) {
    absl::StatusOr<std::shared_ptr<Partition>> partition =
        FindAcknowledgedPartition(request.broker(), topics, items[i], renews);
    items[i].status = partition.status();
    if (!partition.ok() || *partition == nullptr) continue;
    valid.push_back({*std::move(partition), std::move(items[i].acknowledgements)});
    positions.push_back(i);
  }
  if (valid.empty()) return std::move(done)(std::move(items));
  request.broker().shares().Acknowledge(
      member, std::move(valid), request.services().shard,
      [items = std::move(items), positions = std::move(positions),
       done = std::move(done)](std::vector<absl::Status> statuses) mutable {
        for (size_t i = 0; i < positions.size(); ++i) {
          items[positions[i]].status = std::move(statuses[i]);
        }
        std::move(done)(std::move(items));
      });
}

void ReleaseShareSession(Broker& broker, const ShareSessions::Ended& session) {
  SharedPartitions partitions;
  for (const ShareSessions::Key& key : session.partitions) {
    absl::StatusOr<std::shared_ptr<Partition>> partition = broker.Find(key.topic_id, key.partition);
    if (partition.ok()) partitions.push_back(*std::move(partition));
  }
  if (!partitions.empty()) broker.shares().Release(session.member, partitions);
}

int32_t ShareLockTimeoutMs(Request& request, const ShareMember& member) {
  const std::shared_ptr<const ShareSettings> settings =
      request.broker().shares().backend().SettingsOf(member.group, request.services().shard);
  return MillisOf(settings->lock_duration);
}

}  // namespace garam
