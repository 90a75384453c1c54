#include "cli/garam/groups/group_list.h"

#include <fmt/format.h>

#include <string>

#include "cli/garam/hints.h"
#include "client/admin/cluster_view.h"
#include "common/status.h"

namespace garam::cli {
namespace {

// Waits up to 3 s for every partition of __consumer_offsets to have a leader.
absl::Status AwaitGroupCoordinators(client::Client& client, client::Network& network) {
  const std::vector<std::string> names = {"__consumer_offsets"};
  ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata, client.Metadata(&names));
  // The topic has no partitions until the first group creates it.
  if (admin::PartitionsWithoutLeader(metadata.topics, {}).empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto topics, admin::FindTopicsWithLeaders(client, network, names, {}));
  const admin::PartitionCounts counts = admin::CountPartitions(topics[0]);
  if (counts.leaderless == 0) return absl::OkStatus();
  return ErrorWithHint(fmt::format("cannot list all groups: there is no leader for {} of the {} "
                                   "partitions of {}",
                                   counts.leaderless, counts.partitions, names[0]),
                       "Start the brokers that are down; `garam health` names them.");
}

}  // namespace

absl::StatusOr<std::vector<client::GroupListing>> CompleteGroupList(client::Client& client,
                                                                    client::Network& network) {
  RETURN_IF_ERROR(AwaitGroupCoordinators(client, network));
  ASSIGN_OR_RETURN(auto groups, client::ListGroups(client));
  RETURN_IF_ERROR(AwaitGroupCoordinators(client, network));  // A broker may have failed meanwhile.
  return groups;
}

}  // namespace garam::cli
