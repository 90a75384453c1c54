// Reads the members, offsets and lag of many groups with a few requests to each broker. A broker or
// a group that fails does not affect the results of the others.
//
// Threads: one.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/admin/topic_offsets.h"
#include "client/requests/groups.h"
#include "client/requests/share_groups.h"

namespace garam::admin {

struct GroupStatus {
  std::string type{};      // classic, consumer, share or streams.
  std::string protocol{};  // As in client::GroupListing.
  client::GroupDescription description{};
  std::set<std::string> subscribed{};    // The topics that the members name.
  client::CommittedOffsets committed{};  // For a share group: the start offsets.
  absl::Status error{};                  // Why the members or the offsets are missing.
};

struct ListedGroups {
  std::vector<GroupStatus> groups;  // Sorted by id, and without members and offsets.
  // Why groups may be missing: a broker has failed, or some groups have no coordinator.
  absl::Status error;
};

absl::StatusOr<ListedGroups> ListAvailableGroups(client::Client& client);

// These complete the groups of ListAvailableGroups.
void ReadMembers(client::Client& client, std::span<GroupStatus> groups);
void ReadCommittedOffsets(client::Client& client, std::span<GroupStatus> groups);

// One group of any type, with its members and offsets.
absl::StatusOr<GroupStatus> ReadGroupStatus(client::Client& client, const std::string& id);

struct ProgressOfGroups {
  TopicsByName topics;
  // For each group, the sorted partitions that it subscribes to, is assigned or has an offset for.
  std::vector<std::vector<client::GroupProgress>> groups;
};

// `groups` must outlive the result.
absl::StatusOr<ProgressOfGroups> ReadProgressOfGroups(client::Client& client,
                                                      std::span<const GroupStatus> groups);

// The delivery windows of a share group in the partitions `shown`, with one request to each leader.
// Partitions without a leader are left out, and so are all if the cluster is Apache Kafka.
client::ShareWindows ReadShareWindows(client::Client& client, const std::string& group,
                                      const TopicsByName& topics,
                                      std::span<const client::GroupProgress> shown);

}  // namespace garam::admin
