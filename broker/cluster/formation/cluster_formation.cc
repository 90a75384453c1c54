#include "broker/cluster/formation/cluster_formation.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/cluster/formation/restart_request.h"
#include "broker/cluster/metadata/metadata_group.h"
#include "broker/config/config_listeners.h"
#include "common/logging.h"
#include "common/status.h"
#include "coordinator/metadata/formation/formation_conflict.h"

namespace garam {

NodeIdentity InitialIdentity(const BrokerConfig& config, const StoredIdentity& stored,
                             StartId start_id) {
  NodeIdentity identity{config.node_id, stored.incarnation, start_id,
                        stored.proposal ? stored.proposal->cluster_id : std::string()};
  if (stored.proposal) identity.formation_id = FormationIdOf(*stored.proposal);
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
      announcer_({options_.executor, options_.clock, options_.self.node,
                  [this] { return status(); }, options_.available,
                  std::bind_front(&ClusterFormation::MayReturn, this),
                  std::bind_front(&ClusterFormation::Meet, this)}),
      identity_(options_.self) {
  for (const VoterAddress& voter : options_.config.voters)
    announcer_.Add(voter.node, voter.address);
  for (const HostPort& server : options_.config.bootstrap_servers) announcer_.Add(kNoNode, server);
}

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
                    options_.data_directory.wanted_cluster(), options_.self.control_address};
  FormationRules rules{.preferred_cluster_id = config.cluster_id};
  if (config.zookeeper) {
    rules.source = "ZooKeeper's list";
    rules.advice = absl::StrCat("; if a broker is permanently gone, delete ",
                                config.zookeeper->chroot, "/garam/brokers/ID in ZooKeeper");
  } else if (!config.bootstrap_servers.empty()) {
    rules.source = "controller.quorum.bootstrap.servers";
  }
  rules.awaits_list = config.zookeeper || !config.bootstrap_servers.empty();
  rules.is_reachable = config.control_address.port != 0;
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
            // ZooKeeper has only their cluster ids, which may be equal for two clusters.
            announcer_.SetRunning(members);
          }};
}

void ClusterFormation::Start(PeerControl& control) {
  // A node that started alone may have the same cluster id as voters that belong to another
  // cluster. It connects only to the voters that its metadata lists.
  const FormationStatus stored = driver_.Status();
  if (stored.proposal.voters.size() != 1 || !IsFounder(stored)) {
    for (const VoterAddress& voter : options_.config.voters) {
      options_.nodes.SetPeer(voter.node, voter.address, AddressSource::kConfiguration);
    }
  }
  control_ = &control;
  driver_.Start(control);
  finder_.Start(control);
}

void ClusterFormation::Stop() {
  control_ = nullptr;
  announcer_.Stop();
  finder_.Stop();
  driver_.Stop();
}

FormationStatus ClusterFormation::status() const {
  FormationStatus status = driver_.Status();
  status.use = Use();
  return status;
}

ClusterUse ClusterFormation::Use() const {
  // After a restart, the image may lack topics whose partitions are on the disk.
  const bool is_complete = options_.self.cluster_id.empty() || options_.metadata_caught_up() ||
                           options_.has_applied_log();
  if (IsInUse(*options_.image())) return ClusterUse::kUsed;
  return is_complete ? ClusterUse::kUnused : ClusterUse::kUnknown;
}

bool ClusterFormation::MayReturn(NodeId node) const {
  return options_.nodes.peers().contains(node) ||
         std::ranges::contains(options_.image()->fenced(), node, &NodeIncarnation::first);
}

void ClusterFormation::OnAnnounced(const Announcement& announcement) {
  if (control_ == nullptr) return;
  if (announcement.to != kNoNode && announcement.to != options_.self.node) return;
  driver_.OnAnnounced(announcement.sender.proposal);
  Meet(announcement.sender);
}

void ClusterFormation::Meet(const FormationStatus& other) {
  const FormationStatus own = status();
  if (own.blank || leaving_) return;
  if (!other.blank && !IsSameCluster(own.proposal, other.proposal)) {
    conflicts_.Record(own, other, options_.clock.Mono());
    if (ShouldLeave(own, other) && driver_.MayJoin(other.proposal)) LeaveFor(other);
    return;
  }
  // After two recoveries that have fenced each other, neither side begins a handshake.
  if (!other.blank &&
      options_.image()->fenced().contains({other.self.node, other.self.incarnation})) {
    return conflicts_.Record(own, other, options_.clock.Mono());
  }
  conflicts_.Forget(other.self.node);
  // The configuration may name no member, so this is the only way to the controller.
  if (!other.blank && !options_.metadata_caught_up() && !IsFounder(own)) {
    SetPeers({{other.self.node, other.self.control_address}}, AddressSource::kPeer);
  }
}

// The open files and connections belong to the cluster that is given up, so the process restarts.
void ClusterFormation::LeaveFor(const FormationStatus& other) {
  leaving_ = true;
  options_.on_leaving();
  options_.pool.Submit([&directory = options_.data_directory, on_fatal = options_.on_fatal, other] {
    const absl::Status marked = directory.MarkToJoin(other.proposal);
    if (!marked.ok()) return on_fatal(marked);
    on_fatal(RestartRequest(absl::StrCat(
        "node ", other.self.node.value(),
        " belongs to a cluster that existed before this node's, which is unused: this node "
        "joins that cluster at its next start")));
  });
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
    MutexLock lock(mutex_);
    identity_.cluster_id = proposal.cluster_id;
    identity_.formation_id = FormationIdOf(proposal);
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
  options_.nodes.SetCluster(proposal.cluster_id, FormationIdOf(proposal));
  announcer_.Start(*control_);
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
  if (!voters.empty() && !std::ranges::contains(voters, options_.self.node, &VoterAddress::node)) {
    return done(MakeError(Errc::kInconsistentClusterId,
                          "this node has run alone, and controller.quorum.voters now names only "
                          "other nodes: to join their cluster, use a new data directory and keep "
                          "the old one; to continue with its data, add it to the voters"));
  }
  finder_.CheckNamedNodes(driver_.Status().proposal, done);
}

NodeIdentity ClusterFormation::identity() const {
  MutexLock lock(mutex_);
  return identity_;
}

bool ClusterFormation::HasOnlyRunAlone(const MetadataImage& image) const {
  MutexLock lock(mutex_);
  return founded_alone_ && image.nodes().size() == 1;
}

bool ClusterFormation::IsMisconfigured() const {
  return !finder_.conflict().empty() || conflicts_.HasUnrelatedCluster(options_.clock.Mono());
}

std::vector<std::string> ClusterFormation::Problems(const MetadataImage& image) const {
  std::vector<std::string> problems;
  for (const std::string& conflict :
       {finder_.conflict(), conflicts_.Describe(options_.clock.Mono())}) {
    if (!conflict.empty()) problems.push_back(conflict);
  }
  if (options_.config.voters.size() > 1 && HasOnlyRunAlone(image)) {
    problems.emplace_back(
        "this broker runs alone: no other node of controller.quorum.voters has joined its cluster");
  }
  return problems;
}

}  // namespace garam
