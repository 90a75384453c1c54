#include "broker/cluster/node_finder.h"

#include <algorithm>
#include <utility>

#include "common/logging.h"

namespace garam {
namespace {

// A broker that has a cluster must register with a new ZooKeeper before a blank broker stops
// waiting for it (MeetingDiscovery::kRosterSettles).
constexpr Duration kFindEvery = Millis(250);
constexpr Duration kFindOftenFor = std::chrono::minutes(1);
constexpr Duration kVisitLaterEvery = Millis(1000);

}  // namespace

NodeFinder::NodeFinder(Options options)
    : options_(std::move(options)),
      started_at_(options_.clock.Mono()),
      next_round_(options_.executor, [this] { Round(); }) {
  for (const HostPort& server : options_.config.bootstrap_servers) {
    servers_.push_back({server.ToString()});
  }
  asking_.resize(servers_.size());
}

void NodeFinder::Start(PeerControl& control) {
  control_ = &control;
  if (const std::optional<ZooKeeperSettings>& zookeeper = options_.config.zookeeper) {
    meeting_.emplace(MeetingDiscovery::Options{options_.self(), zookeeper->several_brokers_key,
                                               zookeeper->is_local},
                     started_at_);
  }
  Round();
}

void NodeFinder::Stop() {
  alive_.reset();
  next_round_.Cancel();
}

void NodeFinder::Round() {
  if (!meeting_ && (servers_.empty() || !IsBlank())) return;
  const MonoTime now = options_.clock.Mono();
  const bool often = IsBlank() || now - started_at_ < kFindOftenFor;
  next_round_.ArmNoLaterThan(now + (often ? kFindEvery : kVisitLaterEvery));
  if (meeting_) Visit();
  AskBootstrapServers();
  Report();
}

void NodeFinder::AskBootstrapServers() {
  for (size_t i = 0; i < servers_.size(); ++i) {
    if (asking_[i]) continue;
    asking_[i] = true;
    const HostPort& server = options_.config.bootstrap_servers[i];
    control_->FetchFormationAt(
        server.host, server.port,
        [this, weak = std::weak_ptr<bool>(alive_), i](absl::StatusOr<FormationStatus> response) {
          if (weak.expired()) return;
          asking_[i] = false;
          servers_[i].response = std::move(response);
          Report();
        });
  }
}

void NodeFinder::Visit() {
  if (std::exchange(visiting_, true)) return;
  options_.meeting_point->Visit(
      options_.self(), [this, weak = std::weak_ptr<bool>(alive_)](absl::StatusOr<Roster> roster) {
        if (!weak.expired()) OnVisit(std::move(roster));
      });
}

void NodeFinder::OnVisit(absl::StatusOr<Roster> roster) {
  visiting_ = false;
  if (roster.ok() && !IsBlank()) FollowRoster(*roster);
  meeting_->OnVisit(std::move(roster), options_.clock.Mono());
  Report();
}

void NodeFinder::FollowRoster(const Roster& roster) {
  const std::string cluster_id = options_.self().cluster_id;
  std::vector<ListedNode> members = roster.registered;
  std::erase_if(members, [&](const ListedNode& listed) {
    return std::ranges::none_of(roster.running, [&](const NodeIdentity& running) {
      return running.node == listed.node && running.cluster_id == cluster_id;
    });
  });
  options_.on_members(members);
  const std::string conflict = ConflictIn(roster, cluster_id);
  std::lock_guard lock(mutex_);
  if (std::exchange(conflict_, conflict) != conflict && !conflict.empty()) LogError("{}", conflict);
}

void NodeFinder::Report() {
  if (!IsBlank()) return;
  const BrokerConfig& config = options_.config;
  const Discovered discovered =
      meeting_ ? meeting_->Look(options_.clock.Mono())
               : DiscoverByBootstrap(servers_, {config.node_id, config.control_address.ToString()},
                                     config.founders);
  if (!discovered.waiting_for.empty() && discovered.waiting_for != waiting_for_) {
    waiting_for_ = discovered.waiting_for;
    LogInfo("{}", waiting_for_);
  }
  options_.on_discovered(discovered);
}

void NodeFinder::CheckNamedNodes(const FormationProposal& own,
                                 const std::function<void(absl::Status)>& done) {
  std::vector<HostPort> named = options_.config.bootstrap_servers;
  for (const VoterAddress& voter : options_.config.voters) {
    if (voter.node != options_.config.node_id) named.push_back(voter.address);
  }
  if (named.empty()) return done(absl::OkStatus());
  struct Check {
    size_t left;
    absl::Status outcome;
  };
  const auto check = std::make_shared<Check>(Check{named.size(), absl::OkStatus()});
  for (const HostPort& address : named) {
    control_->FetchFormationAt(address.host, address.port,
                               [weak = std::weak_ptr<bool>(alive_), own, check,
                                done](const absl::StatusOr<FormationStatus>& response) {
                                 if (weak.expired()) return;
                                 if (response.ok())
                                   check->outcome.Update(CheckSameCluster(own, *response));
                                 if (--check->left == 0) done(check->outcome);
                               });
  }
}

std::string NodeFinder::conflict() const {
  std::lock_guard lock(mutex_);
  return conflict_;
}

}  // namespace garam
