// Groups of consumers and of Kafka Streams applications, asked of their coordinators.
//
// Threads, errors: the client's.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/client/client.h"
#include "cli/client/offsets.h"
#include "proto/kafka/streams_group_describe.h"

namespace garam::client {

struct GroupListing {
  std::string id;
  std::string type;        // Classic, Consumer, Streams
  std::string state;       // Stable, Empty …
  std::string protocol{};  // consumer, streams, connect …; empty for committed offsets alone.
};

// The groups on all brokers, by id. Those of one of the types and in one of the states, where any
// are named.
absl::StatusOr<std::vector<GroupListing>> ListAllGroups(
    Client& client, const std::vector<std::string>& types = {},
    const std::vector<std::string>& states = {});

// The same without the groups of other programs, such as Kafka Connect.
absl::StatusOr<std::vector<GroupListing>> ListGroups(Client& client,
                                                     const std::vector<std::string>& types = {},
                                                     const std::vector<std::string>& states = {});

struct GroupMember {
  std::string id;
  std::string instance_id;  // Empty unless it is a static one.
  std::string client_id;
  std::string host;
  std::vector<TopicPartition> assigned;  // Ascending.
  // Of groups with the protocol of the type Consumer alone.
  std::vector<TopicPartition> target{};
  std::optional<int32_t> epoch{};
  std::optional<bool> is_upgraded{};  // False: the member still speaks the classic protocol.
};

struct GroupDescription {
  std::string id;
  std::string state;
  std::string assignor;
  int32_t coordinator = 0;
  Endpoint address;  // The coordinator's.
  std::vector<GroupMember> members;
  // Of the type Consumer alone.
  std::optional<int32_t> epoch{};
  std::optional<int32_t> target_epoch{};
};

// kInconsistentGroupProtocol where the group is one of other programs.
absl::StatusOr<GroupDescription> DescribeConsumerGroup(Client& client, const std::string& group);
// Its members are threads, which read what their active tasks do.
absl::StatusOr<GroupDescription> DescribeStreamsGroup(Client& client, const std::string& group);
// The coordinator's whole response for a streams group, and the description that follows from it.
using StreamsGroup = kafka::StreamsGroupDescribeResponse::DescribedGroup;
absl::StatusOr<StreamsGroup> ReadStreamsGroup(Client& client, const std::string& group,
                                              bool with_topology_description = false);
absl::StatusOr<GroupDescription> DescriptionOf(Client& client, const StreamsGroup& group);
// Of either kind.
absl::StatusOr<GroupDescription> DescribeGroup(Client& client, const std::string& group);

struct CommittedOffset {
  int64_t offset = 0;
  std::optional<int32_t> leader_epoch{};
};
using CommittedOffsets = std::map<TopicPartition, CommittedOffset>;

// Of all partitions that have one. A group that isn't there has none.
absl::StatusOr<CommittedOffsets> FetchOffsets(Client& client, const std::string& group);

// How far a group is with a partition.
struct GroupProgress {
  TopicPartition partition;
  const GroupMember* member = nullptr;  // Who reads it, if somebody does.
  std::optional<CommittedOffset> committed{};
  absl::StatusOr<int64_t> end = 0;    // Behind the last record.
  absl::StatusOr<int64_t> begin = 0;  // The first record; only where nothing is committed.

  // As Kafka counts it: none where nothing is committed.
  std::optional<int64_t> Lag() const;
  // The same, but without an offset all records are still to be read.
  std::optional<int64_t> Unread() const;
};

// With all that members of `group` have, those with most first, and then what else has an offset.
// Offsets that nobody tells are errors. `group` outlives what is returned.
absl::StatusOr<std::vector<GroupProgress>> ReadProgress(Client& client,
                                                        const GroupDescription& group);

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

absl::Status RemoveMembers(Client& client, const std::string& group,
                           const std::vector<MemberIdentity>& members);

// What became of each partition. The group may have members, but not such as read these topics.
absl::StatusOr<Client::Outcomes> DeleteOffsets(Client& client, const std::string& group,
                                               const std::vector<TopicPartition>& partitions);

absl::Status DeleteGroup(Client& client, const std::string& group);

}  // namespace garam::client
