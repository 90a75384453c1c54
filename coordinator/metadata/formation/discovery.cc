#include "coordinator/metadata/formation/discovery.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/status.h"
#include "coordinator/metadata/formation/formation_conflict.h"

namespace garam {
namespace {

std::set<std::string> ClustersIn(const Roster& roster) {
  std::set<std::string> clusters;
  for (const NodeIdentity& node : roster.running) clusters.insert(node.cluster_id);
  clusters.erase("");
  return clusters;
}

}  // namespace

Discovered DiscoverByBootstrap(const std::vector<BootstrapServer>& servers, const ListedNode& self,
                               Founders founders) {
  std::vector<ListedNode> members;
  std::vector<ListedNode> blank;
  std::vector<std::string> missing;
  for (const BootstrapServer& server : servers) {
    if (!server.response.has_value() || !server.response->ok()) {
      missing.push_back(server.address);
      continue;
    }
    const FormationStatus& status = **server.response;
    (status.blank ? blank : members).push_back({status.self.node, server.address});
  }
  if (!members.empty()) return {.listed = members};
  if (founders == Founders::kThisNode) {
    const bool all_queried = std::ranges::all_of(
        servers, [](const BootstrapServer& server) { return server.response.has_value(); });
    return all_queried ? Discovered{.listed = {self}, .proposer = self.node} : Discovered{};
  }
  if (!missing.empty()) {
    return {.waiting_for = absl::StrCat("waiting for ", absl::StrJoin(missing, ", "),
                                        " of controller.quorum.bootstrap.servers")};
  }
  if (founders == Founders::kOtherNodes) {
    return {.waiting_for = "waiting for controller.quorum.bootstrap.servers to form a cluster"};
  }
  return {.listed = blank, .proposer = std::ranges::min(blank, {}, &ListedNode::node).node};
}

bool Roster::HasOtherProcessOf(const NodeIdentity& self) const {
  return std::ranges::any_of(running, [&](const NodeIdentity& other) {
    return other.node == self.node && other.incarnation != self.incarnation;
  });
}

void RosterDiscovery::OnRoster(absl::StatusOr<Roster> roster, MonoTime now) {
  attempted_for_ = now - started_;
  // After a TLS error, ZooKeeper is known to exist, and it may list other brokers.
  was_reached_ |= roster.ok() || absl::IsUnauthenticated(roster.status());
  if (roster.ok()) {
    read_at_ = now;
    if (!roster_.ok() || roster_->registered != roster->registered) changed_at_ = now;
    if (!roster->HasOtherProcessOf(options_.self)) {
      same_id_since_.reset();
    } else if (!same_id_since_) {
      same_id_since_ = now;
    }
  }
  roster_ = std::move(roster);
}

// Only the first registered node proposes, and only if every node that was ever registered is
// blank. So a node that has lost its disk cannot form a second cluster while the others are down.
Discovered RosterDiscovery::Evaluate() const {
  if (!roster_.ok()) return WithoutRoster();
  if (same_id_since_) {
    const std::string line = absl::StrCat("ZooKeeper lists another running broker with broker.id ",
                                          options_.self.node.value());
    if (read_at_ - *same_id_since_ < kSameIdWait) {
      return {.waiting_for = absl::StrCat(line, "; waiting for its session to expire")};
    }
    return {.refusal = MakeError(Errc::kInvalidConfig,
                                 absl::StrCat(line, ": give each broker a unique id"))};
  }
  if (const std::set<std::string> clusters = ClustersIn(*roster_); clusters.size() > 1) {
    return {.waiting_for =
                absl::StrCat("waiting, because ", ConflictIn(*roster_, *clusters.begin()))};
  }
  const bool settled = read_at_ - changed_at_ >= kRosterSettleTime && !roster_->registered.empty();
  return {.listed = roster_->registered,
          .proposer = settled ? roster_->registered.front().node : kNoNode};
}

Discovered RosterDiscovery::WithoutRoster() const {
  const std::string line = absl::StrCat("waiting for ZooKeeper (", roster_.status().message(), ")");
  if (!options_.several_brokers_key.empty()) {
    return {.waiting_for = absl::StrCat(
                line, ", because ", options_.several_brokers_key,
                " implies several brokers: start ZooKeeper, or set controller.quorum.voters; for a "
                "single broker, remove zookeeper.connect")};
  }
  const bool absent = options_.is_local || absl::IsNotFound(roster_.status());
  if (was_reached_ || attempted_for_ < (absent ? kAbsentWait : kStartingWait)) {
    return {.waiting_for = absl::StrCat(
                line, " to find other brokers; a single broker needs no zookeeper.connect")};
  }
  return {.listed = {{options_.self.node, options_.self.control_address}},
          .proposer = options_.self.node,
          .waiting_for = absl::StrCat("ZooKeeper is not available (", roster_.status().message(),
                                      "): this broker starts a cluster alone")};
}

std::string ConflictIn(const Roster& roster, const std::string& cluster_id) {
  constexpr char kShared[] = "two clusters share one ZooKeeper path: ";
  for (const NodeIdentity& other : roster.running) {
    if (other.cluster_id.empty() || other.cluster_id == cluster_id) continue;
    return absl::StrCat(
        kShared, "broker ", other.node.value(), " belongs to ", other.cluster_id, ", not to ",
        cluster_id,
        ". To have one cluster, give the brokers of the other new data directories and keep the "
        "old ones; to keep both, give each its own chroot in zookeeper.connect");
  }
  if (roster.kafka_brokers == 0) return "";
  return absl::StrCat(kShared,
                      "brokers of Apache Kafka use it too, and cannot be in a cluster with Garam. "
                      "Replace all of them, or give each cluster its own chroot in "
                      "zookeeper.connect");
}

absl::Status CheckSameCluster(const FormationProposal& own, const FormationStatus& named) {
  if (named.blank || IsSameCluster(own, named.proposal)) return absl::OkStatus();
  return MakeError(
      Errc::kInconsistentClusterId,
      absl::StrCat(
          "this node has run alone, and its configuration now names node ", named.self.node.value(),
          ", which belongs to another cluster: give new data directories to all nodes but one, or "
          "only to this node if the others already form a cluster. Keep the old directories"));
}

}  // namespace garam
