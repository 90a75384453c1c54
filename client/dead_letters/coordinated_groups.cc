#include "client/dead_letters/coordinated_groups.h"

#include <algorithm>
#include <map>
#include <vector>

#include "absl/strings/match.h"
#include "proto/kafka/list_groups.h"

namespace garam::dead_letters {

void ForEachGroupBatch(client::Client& client, absl::FunctionRef<void(const GroupBatch&)> visit) {
  constexpr size_t kGroupsPerRequest = 200;
  const auto cluster = client.Cluster();
  if (!cluster.ok()) return;
  for (const auto& broker : cluster->brokers) {
    const auto listed = client.Send<kafka::ListGroupsResponse>(
        client::Target::Node(broker.node_id), kafka::ListGroupsRequest(),
        [](const auto&) { return absl::OkStatus(); });
    if (!listed.ok()) continue;
    std::map<bool, std::vector<std::string>> by_kind;
    for (const auto& group : listed->groups) {
      by_kind[absl::EqualsIgnoreCase(group.group_type, "share")].push_back(group.group_id);
    }
    for (const auto& [are_share_groups, groups] : by_kind) {
      for (std::span<const std::string> rest = groups; !rest.empty();) {
        const auto some = rest.first(std::min(rest.size(), kGroupsPerRequest));
        rest = rest.subspan(some.size());
        visit({broker.node_id, are_share_groups, some});
      }
    }
  }
}

}  // namespace garam::dead_letters
