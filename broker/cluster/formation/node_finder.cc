#include "broker/cluster/formation/node_finder.h"

#include <algorithm>
#include <utility>

#include "common/logging.h"

namespace garam {
namespace {

// A broker that has a cluster must register with a new ZooKeeper before a blank broker stops
// waiting for it (RosterDiscovery::kRosterSettleTime).
constexpr Duration kFastPollInterval = Millis(250);
constexpr Duration kFastPollPeriod = std::chrono::minutes(1);
constexpr Duration kSlowPollInterval = Millis(1000);
// A node that misses one deadline, for example while a busy machine starts all of them, must not be
// taken for an absent one.
constexpr int kNamedNodeAttempts = 3;

}  // namespace

NodeFinder::NodeFinder(Options options)
    : options_(std::move(options)),
      started_at_(options_.clock.Mono()),
      next_poll_(options_.executor, [this] { Poll(); }) {
  for (const HostPort& server : options_.config.bootstrap_servers) {
    servers_.push_back({server.ToString()});
  }
  querying_.resize(servers_.size());
}

void NodeFinder::Start(PeerControl& control) {
  control_ = &control;
  if (const std::optional<ZooKeeperSettings>& zookeeper = options_.config.zookeeper) {
    roster_discovery_.emplace(
        RosterDiscovery::Options{options_.self(), zookeeper->several_brokers_key,
                                 zookeeper->is_local},
        started_at_);
  }
  Poll();
}

void NodeFinder::Stop() {
  lifetime_.End();
  next_poll_.Cancel();
}

void NodeFinder::Poll() {
  if (!roster_discovery_ && (servers_.empty() || !IsBlank())) return;
  const MonoTime now = options_.clock.Mono();
  const bool fast = IsBlank() || now - started_at_ < kFastPollPeriod;
  next_poll_.ArmNoLaterThan(now + (fast ? kFastPollInterval : kSlowPollInterval));
  if (roster_discovery_) RefreshRoster();
  QueryBootstrapServers();
  Report();
}

void NodeFinder::QueryBootstrapServers() {
  for (size_t i = 0; i < servers_.size(); ++i) {
    if (querying_[i]) continue;
    querying_[i] = true;
    const HostPort& server = options_.config.bootstrap_servers[i];
    control_->FetchFormationAt(server.host, server.port,
                               lifetime_.Guard([this, i](absl::StatusOr<FormationStatus> response) {
                                 querying_[i] = false;
                                 servers_[i].response = std::move(response);
                                 Report();
                               }));
  }
}

void NodeFinder::RefreshRoster() {
  if (std::exchange(refreshing_, true)) return;
  options_.discovery_service->Refresh(
      options_.self(),
      lifetime_.Guard([this](absl::StatusOr<Roster> roster) { OnRoster(std::move(roster)); }));
}

void NodeFinder::OnRoster(absl::StatusOr<Roster> roster) {
  refreshing_ = false;
  if (roster.ok() && !IsBlank()) FollowRoster(*roster);
  roster_discovery_->OnRoster(std::move(roster), options_.clock.Mono());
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
  MutexLock lock(mutex_);
  if (std::exchange(conflict_, conflict) != conflict && !conflict.empty()) LogError("{}", conflict);
}

void NodeFinder::Report() {
  if (!IsBlank()) return;
  const BrokerConfig& config = options_.config;
  const Discovered discovered =
      roster_discovery_
          ? roster_discovery_->Evaluate()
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
    size_t pending;
    absl::Status outcome;
  };
  const auto check = std::make_shared<Check>(Check{named.size(), absl::OkStatus()});
  for (const HostPort& address : named) {
    QueryNamedNode(address, kNamedNodeAttempts,
                   [own, check, done](const absl::StatusOr<FormationStatus>& response) {
                     if (response.ok()) check->outcome.Update(CheckSameCluster(own, *response));
                     if (--check->pending == 0) done(check->outcome);
                   });
  }
}

void NodeFinder::QueryNamedNode(const HostPort& address, int attempts, const OnResponse& done) {
  control_->FetchFormationAt(address.host, address.port,
                             lifetime_.Guard([this, address, attempts, done](
                                                 const absl::StatusOr<FormationStatus>& response) {
                               if (response.ok() || attempts == 1) return done(response);
                               QueryNamedNode(address, attempts - 1, done);
                             }));
}

std::string NodeFinder::conflict() const {
  MutexLock lock(mutex_);
  return conflict_;
}

}  // namespace garam
