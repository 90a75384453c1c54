// The part of Cluster by which this node finds its cluster, registers and becomes ready.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "broker/cluster/cluster.h"
#include "broker/config/config_listeners.h"
#include "common/logging.h"
#include "common/status.h"
#include "coordinator/metadata/cluster_level.h"

namespace garam {

FormationDriver::Options Cluster::FormationOptions() {
  return {env_.executor,
          env_.pool,
          env_.clock,
          [this](const FormationProposal& proposal) { return env_.folder.StoreProposal(proposal); },
          [this](const FormationProposal& proposal, bool founder) { OnAdopted(proposal, founder); },
          [this](absl::Status reason) { env_.on_fatal(std::move(reason)); }};
}

Formation Cluster::MakeFormation() const {
  std::vector<ListedNode> listed;
  for (const VoterAddress& voter : config_.voters) {
    listed.push_back({voter.node, voter.address.ToString()});
  }
  NodeIdentity self{self_, env_.folder.identity().incarnation, start_id_,
                    env_.folder.wanted_cluster()};
  FormationRules rules{.preferred_cluster_id = config_.cluster_id};
  if (config_.zookeeper) {
    rules.source = "ZooKeeper's list";
    rules.advice = absl::StrCat("; if a broker is gone for good, delete ",
                                config_.zookeeper->chroot, "/garam/brokers/ID in ZooKeeper");
  } else if (!config_.bootstrap_servers.empty()) {
    rules.source = "controller.quorum.bootstrap.servers";
  }
  rules.awaits_list = config_.zookeeper || !config_.bootstrap_servers.empty();
  return Formation(self, config_.control_address.ToString(), std::move(listed),
                   env_.folder.identity().proposal, env_.random, std::move(rules));
}

NodeFinder::Options Cluster::FinderOptions() {
  return {env_.executor,
          env_.clock,
          config_,
          env_.meeting_point,
          [this] { return identity(); },
          [this](const Discovered& discovered) {
            if (!discovered.refusal.ok()) return env_.on_fatal(discovered.refusal);
            SetPeers(discovered.listed, AddressSource::kPeer);
            formation_->Relist(discovered.listed, discovered.proposer);
          },
          [this](const std::vector<ListedNode>& members) {
            if (!caught_up_once_) SetPeers(members, AddressSource::kPeer);
          }};
}

void Cluster::SetPeers(const std::vector<ListedNode>& nodes, AddressSource source) {
  for (const ListedNode& listed : nodes) {
    const absl::StatusOr<HostPort> address = ParseHostPort(listed.control_address);
    if (address.ok() && address->port != 0) nodes_->SetPeer(listed.node, *address, source);
  }
}

void Cluster::OnAdopted(const FormationProposal& proposal, bool founder) {
  {
    std::lock_guard lock(mutex_);
    cluster_id_ = proposal.cluster_id;
    founded_alone_ = founder && proposal.voters.size() == 1;
  }
  if (!config_.cluster_id.empty() && config_.cluster_id != proposal.cluster_id) {
    LogWarn("this cluster keeps its id {}; CLUSTER_ID {} would apply only to a new cluster",
            proposal.cluster_id, config_.cluster_id);
  }
  // Until the metadata arrives, a node without configured voters knows no others.
  if (config_.voters.empty()) {
    std::vector<ListedNode> others;
    for (const FormationVoter& voter : proposal.voters) {
      others.push_back({voter.node, voter.control_address});
    }
    SetPeers(others, AddressSource::kMetadata);
  }
  nodes_->SetClusterId(proposal.cluster_id);
  raft::Configuration founders;  // Any other node waits for its leader to tell it.
  if (founder) {
    founders.voters = VotersOf(proposal.voters);
  } else {
    LogInfo("joining cluster {}", proposal.cluster_id);
  }
  OpenMetadata(proposal, founders);
}

BrokerImage Cluster::OwnImage() const {
  BrokerImage own;
  own.node = self_;
  own.incarnation = env_.folder.identity().incarnation;
  for (const Listener& listener : config_.advertised_listeners) {
    own.endpoints.push_back({listener.name, listener.address.host, listener.address.port});
  }
  own.rack = config_.rack;
  own.control_address = config_.control_address.ToString();
  own.format_max = kClusterLevelMax;
  own.controller_only = config_.controller_only;
  return own;
}

bool Cluster::Registered() const {
  const BrokerImage* registered = image()->FindNode(self_);
  return registered != nullptr && *registered == OwnImage();
}

// At every start: what the image says may be from before this broker was unregistered.
void Cluster::Register() {
  MaybeReady();
  if (registering_ || stopping_) return;
  registering_ = true;
  controller_->Call(RegisterBroker{identity().cluster_id, OwnImage()},
                    env_.clock.Mono() + kControllerCallTimeout,
                    [this](const absl::StatusOr<ControllerResult>& reply) {
                      registering_ = false;
                      caught_up_once_ = caught_up_once_ || reply.ok();
                      if (reply.ok() || stopping_) return MaybeReady();
                      Errc errc = ErrcOf(reply.status());
                      if (errc != Errc::kTimedOut && errc != Errc::kShuttingDown) {
                        env_.on_fatal(reply.status());
                        return;
                      }
                      LogInfo("waiting for a controller to register with");
                      nodes_->AskAround();  // There may be another one by now.
                      Register();
                    });
}

void Cluster::MaybeReady() {
  if (ready_ || stopping_ || !Registered()) return;
  if (lone_check_ != LoneCheck::kPassed && HasOnlyRunAlone()) return CheckLoneStart();
  ready_ = true;
  env_.on_ready();
}

bool Cluster::HasOnlyRunAlone() const {
  const size_t nodes = image()->nodes().size();
  std::lock_guard lock(mutex_);
  return founded_alone_ && nodes == 1;
}

// Nodes that have each run alone and are then configured as one cluster must not serve as several.
// Each listens before it asks, so of any two at least one finds the other.
void Cluster::CheckLoneStart() {
  if (std::exchange(lone_check_, LoneCheck::kRunning) == LoneCheck::kRunning) return;
  if (!config_.voters.empty() &&
      std::ranges::count(config_.voters, self_, &VoterAddress::node) == 0) {
    return env_.on_fatal(MakeError(
        Errc::kInconsistentClusterId,
        "this node has run alone, and controller.quorum.voters now names only other nodes: empty "
        "its data directory to join their cluster, or add it to the voters to keep its data"));
  }
  finder_->CheckNamedNodes(formation_->Status().proposal, [this](const absl::Status& outcome) {
    if (!outcome.ok()) return env_.on_fatal(outcome);
    lone_check_ = LoneCheck::kPassed;
    MaybeReady();
  });
}

std::string Cluster::Problem() const {
  std::vector<std::string> problems;
  if (std::string conflict = finder_->conflict(); !conflict.empty()) problems.push_back(conflict);
  if (config_.voters.size() > 1 && HasOnlyRunAlone()) {
    problems.emplace_back(
        "this broker runs alone: no other node of controller.quorum.voters has joined its cluster");
  }
  const std::set<NodeId> live = nodes_->live();
  const std::shared_ptr<const MetadataImage> now = image();
  for (const auto& [node, controller] : now->controllers()) {
    if (!live.contains(node))
      problems.push_back(absl::StrCat("controller ", node.value(), " is down"));
  }
  return absl::StrJoin(problems, "; ");
}

}  // namespace garam
