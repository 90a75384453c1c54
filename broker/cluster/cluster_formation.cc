#include "broker/cluster/cluster_formation.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/cluster/metadata_group.h"
#include "broker/config/config_listeners.h"
#include "common/logging.h"
#include "common/status.h"

namespace garam {

NodeIdentity InitialIdentity(const BrokerConfig& config, const StoredIdentity& stored,
                             StartId start_id) {
  NodeIdentity identity{config.node_id, stored.incarnation, start_id,
                        stored.proposal ? stored.proposal->cluster_id : std::string()};
  // A single broker has no control port.
  if (config.control_address.port != 0) {
    identity.control_address = config.control_address.ToString();
  }
  return identity;
}

ClusterFormation::ClusterFormation(Options options)
    : options_(std::move(options)),
      driver_(DriverOptions(), MakeFormation()),
      finder_(FinderOptions()),
      cluster_id_(options_.self.cluster_id) {}

FormationDriver::Options ClusterFormation::DriverOptions() {
  return {options_.executor,
          options_.pool,
          options_.clock,
          [this](const FormationProposal& proposal) {
            return options_.data_directory.StoreProposal(proposal);
          },
          [this](const FormationProposal& proposal, bool founder) { OnAdopted(proposal, founder); },
          options_.on_fatal};
}

Formation ClusterFormation::MakeFormation() const {
  const BrokerConfig& config = options_.config;
  std::vector<ListedNode> listed;
  for (const VoterAddress& voter : config.voters) {
    listed.push_back({voter.node, voter.address.ToString()});
  }
  NodeIdentity self{options_.self.node, options_.self.incarnation, options_.self.start_id,
                    options_.data_directory.wanted_cluster()};
  FormationRules rules{.preferred_cluster_id = config.cluster_id};
  if (config.zookeeper) {
    rules.source = "ZooKeeper's list";
    rules.advice = absl::StrCat("; if a broker is permanently gone, delete ",
                                config.zookeeper->chroot, "/garam/brokers/ID in ZooKeeper");
  } else if (!config.bootstrap_servers.empty()) {
    rules.source = "controller.quorum.bootstrap.servers";
  }
  rules.awaits_list = config.zookeeper || !config.bootstrap_servers.empty();
  return Formation(self, config.control_address.ToString(), std::move(listed),
                   options_.data_directory.identity().proposal, options_.random, std::move(rules));
}

NodeFinder::Options ClusterFormation::FinderOptions() {
  return {options_.executor,
          options_.clock,
          options_.config,
          options_.discovery_service,
          [this] { return identity(); },
          [this](const Discovered& discovered) {
            if (!discovered.refusal.ok()) return options_.on_fatal(discovered.refusal);
            SetPeers(discovered.listed, AddressSource::kPeer);
            driver_.Relist(discovered.listed, discovered.proposer);
          },
          [this](const std::vector<ListedNode>& members) {
            if (!options_.metadata_caught_up()) SetPeers(members, AddressSource::kPeer);
          }};
}

void ClusterFormation::Start(PeerControl& control) {
  // A node that started alone may have the same cluster id as voters that belong to another
  // cluster. It connects only to the voters that its metadata lists.
  const std::optional<FormationProposal>& stored = options_.data_directory.identity().proposal;
  if (!stored || stored->voters.size() != 1 || stored->voters.front().node != options_.self.node) {
    for (const VoterAddress& voter : options_.config.voters) {
      options_.nodes.SetPeer(voter.node, voter.address, AddressSource::kConfiguration);
    }
  }
  driver_.Start(control);
  finder_.Start(control);
}

void ClusterFormation::Stop() {
  finder_.Stop();
  driver_.Stop();
}

void ClusterFormation::OnOffer(FormationProposal proposal, Formation::OfferDone done) {
  driver_.OnOffer(std::move(proposal), std::move(done));
}

void ClusterFormation::SetPeers(const std::vector<ListedNode>& nodes, AddressSource source) {
  for (const ListedNode& listed : nodes) {
    const absl::StatusOr<HostPort> address = ParseHostPort(listed.control_address);
    if (address.ok() && address->port != 0) options_.nodes.SetPeer(listed.node, *address, source);
  }
}

void ClusterFormation::OnAdopted(const FormationProposal& proposal, bool founder) {
  {
    std::lock_guard lock(mutex_);
    cluster_id_ = proposal.cluster_id;
    founded_alone_ = founder && proposal.voters.size() == 1;
  }
  const BrokerConfig& config = options_.config;
  if (!config.cluster_id.empty() && config.cluster_id != proposal.cluster_id) {
    LogWarn("this cluster keeps its id {}; CLUSTER_ID {} would apply only to a new cluster",
            proposal.cluster_id, config.cluster_id);
  }
  // Until the metadata arrives, a node without configured voters knows only the founders.
  if (config.voters.empty()) {
    std::vector<ListedNode> others;
    for (const FormationVoter& voter : proposal.voters) {
      others.push_back({voter.node, voter.control_address});
    }
    SetPeers(others, AddressSource::kMetadata);
  }
  options_.nodes.SetClusterId(proposal.cluster_id);
  raft::Configuration founders;
  if (founder) {
    founders.voters = VotersOf(proposal.voters);
  } else {
    LogInfo("joining cluster {}", proposal.cluster_id);
  }
  options_.on_formed(proposal, founders);
}

// Nodes that have each run alone and are then configured as one cluster must not serve as several
// clusters. Each node listens before it queries the others, so of any two nodes at least one finds
// the other.
void ClusterFormation::CheckLoneStart(const std::function<void(absl::Status)>& done) {
  const std::vector<VoterAddress>& voters = options_.config.voters;
  if (!voters.empty() && std::ranges::count(voters, options_.self.node, &VoterAddress::node) == 0) {
    return done(MakeError(
        Errc::kInconsistentClusterId,
        "this node has run alone, and controller.quorum.voters now names only other nodes: empty "
        "its data directory to join their cluster, or add it to the voters to keep its data"));
  }
  finder_.CheckNamedNodes(driver_.Status().proposal, done);
}

NodeIdentity ClusterFormation::identity() const {
  NodeIdentity identity = options_.self;
  std::lock_guard lock(mutex_);
  identity.cluster_id = cluster_id_;
  return identity;
}

bool ClusterFormation::HasOnlyRunAlone(const MetadataImage& image) const {
  std::lock_guard lock(mutex_);
  return founded_alone_ && image.nodes().size() == 1;
}

std::vector<std::string> ClusterFormation::Problems(const MetadataImage& image) const {
  std::vector<std::string> problems;
  if (std::string conflict = finder_.conflict(); !conflict.empty()) problems.push_back(conflict);
  if (options_.config.voters.size() > 1 && HasOnlyRunAlone(image)) {
    problems.emplace_back(
        "this broker runs alone: no other node of controller.quorum.voters has joined its cluster");
  }
  return problems;
}

}  // namespace garam
