// Requests to the coordinators of groups. Those for share groups only are in share_groups.h.
//
// Threads and errors are those of Client.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "client/core/client.h"
#include "client/requests/offsets.h"
#include "proto/kafka/streams_group_describe.h"

namespace garam::client {

struct GroupListing {
  std::string id;
  std::string type;        // Classic, Consumer, Share, Streams
  std::string state;       // Stable, Empty …
  std::string protocol{};  // consumer, share, connect …; empty if it only has offsets.
};

// The groups on all brokers, sorted by id. `types` and `states` filter them unless empty.
absl::StatusOr<std::vector<GroupListing>> ListAllGroups(
    Client& client, const std::vector<std::string>& types = {},
    const std::vector<std::string>& states = {});

// The same without the groups of other programs, such as Kafka Connect.
absl::StatusOr<std::vector<GroupListing>> ListGroups(Client& client,
                                                     const std::vector<std::string>& types = {},
                                                     const std::vector<std::string>& states = {});

struct GroupMember {
  std::string id;
  std::string instance_id;  // Empty unless the member is static.
  std::string client_id;
  std::string host;
  std::vector<TopicPartition> assigned;  // Ascending.
  // Not set in classic groups.
  std::vector<TopicPartition> target{};
  std::optional<int32_t> epoch{};
  std::optional<bool> is_upgraded{};  // False if the member still uses the classic protocol.
};

struct GroupDescription {
  std::string id;
  std::string state;
  std::string assignor;
  int32_t coordinator = 0;
  Endpoint address;  // The coordinator's.
  std::vector<GroupMember> members;
  // Not set in classic groups.
  std::optional<int32_t> epoch{};
  std::optional<int32_t> target_epoch{};
  bool is_share = false;  // In a share group, several members can have the same partition.
};

// Sets the coordinator's id and address.
absl::StatusOr<GroupDescription> WithCoordinator(Client& client, GroupDescription description);

// Fails with kInconsistentGroupProtocol for another kind of group, such as Kafka Connect's.
absl::StatusOr<GroupDescription> DescribeConsumerGroup(Client& client, const std::string& group);
// The members are stream threads. Their partitions are the inputs of their active tasks.
absl::StatusOr<GroupDescription> DescribeStreamsGroup(Client& client, const std::string& group);
// The coordinator's whole response for a streams group, and the description that follows from it.
using StreamsGroup = kafka::StreamsGroupDescribeResponse::DescribedGroup;
absl::StatusOr<StreamsGroup> ReadStreamsGroup(Client& client, const std::string& group,
                                              bool with_topology_description = false);
absl::StatusOr<GroupDescription> DescriptionOf(Client& client, const StreamsGroup& group);
// Describes a consumer group, a share group or a streams group.
absl::StatusOr<GroupDescription> DescribeGroup(Client& client, const std::string& group);

// For a share group, this is the start offset: the group has finished all records below it.
struct CommittedOffset {
  int64_t offset = 0;
  std::optional<int32_t> leader_epoch{};
  std::string metadata{};
  // The lag that a share group's coordinator reports. It leaves out the records after the start
  // offset that are finished.
  std::optional<int64_t> share_lag{};
};
using CommittedOffsets = std::map<TopicPartition, CommittedOffset>;

// All committed offsets of a group. The result is empty if the group does not exist.
absl::StatusOr<CommittedOffsets> FetchOffsets(Client& client, const std::string& group);

// The committed offsets, or the start offsets if it is a share group.
absl::StatusOr<CommittedOffsets> FetchOffsetsOf(Client& client, const GroupDescription& group);

// A group's position in one partition.
struct GroupProgress {
  TopicPartition partition;
  const GroupMember* member = nullptr;  // Null if the partition is not assigned.
  std::optional<CommittedOffset> committed{};
  absl::StatusOr<int64_t> end = 0;    // The offset after the last record.
  absl::StatusOr<int64_t> begin = 0;  // The log start offset, if nothing is committed.
  int32_t member_count = 0;           // Above 1 only in a share group; `member` is one of them.

  // The lag as Kafka reports it: nothing without a committed offset.
  std::optional<int64_t> Lag() const;
  // Like Lag, but without a committed offset all records count as unread.
  std::optional<int64_t> Unread() const;
};

// Lists the assigned partitions, starting with the member that has the most, and then the other
// partitions that have a committed offset. A failed offset lookup is an error in `end` or `begin`.
// A share group's partitions are listed once each. `group` must outlive the result.
absl::StatusOr<std::vector<GroupProgress>> ReadProgress(Client& client,
                                                        const GroupDescription& group);
// The same, with another function in place of ListOffsets. Its first call has all partitions.
using OffsetLookup = absl::FunctionRef<OffsetsAt(const std::set<TopicPartition>&, int64_t time)>;
absl::StatusOr<std::vector<GroupProgress>> ReadProgress(Client& client,
                                                        const GroupDescription& group,
                                                        OffsetLookup look_up);

// How a member identifies itself to its coordinator.
struct MemberIdentity {
  std::string id{};
  std::optional<std::string> instance_id{};
  int32_t epoch = -1;  // The generation, in a classic group.
};

// Without `member`, the group must have no members.
absl::Status CommitOffsets(Client& client, const std::string& group,
                           const std::map<TopicPartition, int64_t>& offsets,
                           const MemberIdentity& member = {});

// The same with each offset's leader epoch and metadata.
absl::Status CommitFullOffsets(Client& client, const std::string& group,
                               const CommittedOffsets& offsets, const MemberIdentity& member = {});

absl::Status RemoveMembers(Client& client, const std::string& group,
                           const std::vector<MemberIdentity>& members);

// Returns the result for each partition. The group may have members, unless they subscribe to these
// topics.
absl::StatusOr<Client::Outcomes> DeleteOffsets(Client& client, const std::string& group,
                                               const std::vector<TopicPartition>& partitions);

absl::Status DeleteGroup(Client& client, const std::string& group);

}  // namespace garam::client
