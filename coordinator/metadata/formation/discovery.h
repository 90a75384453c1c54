// Decides which nodes a blank node (one that belongs to no cluster yet) contacts to find its
// cluster, when its configuration does not list them by id (docs/design/membership.md#formation).
// The result goes to Formation::Relist.
//
// Threads: one at a time. No I/O, clock or lock inside.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/clock.h"
#include "common/ids.h"
#include "coordinator/metadata/image/formation_types.h"

namespace garam {

struct Discovered {
  std::vector<ListedNode> listed{};
  NodeId proposer = kNoNode;
  std::string waiting_for{};  // A line for the log; may be empty.
  absl::Status refusal{};     // If not OK, this node must not start.
};

// --- controller.quorum.bootstrap.servers ---

// The nodes that form the cluster if the configuration has bootstrap servers.
enum class Founders {
  kAllServers,  // The bootstrap servers together.
  kThisNode,    // kafka-storage format --standalone
  kOtherNodes,  // kafka-storage format --no-initial-controllers, or process.roles=broker
};

struct BootstrapServer {
  std::string address{};
  std::optional<absl::StatusOr<FormationStatus>> response{};  // The latest one.
};

Discovered DiscoverByBootstrap(const std::vector<BootstrapServer>& servers, const ListedNode& self,
                               Founders founders);

// --- zookeeper.connect ---

// The brokers that are registered in ZooKeeper, including this one.
struct Roster {
  std::vector<ListedNode> registered{};  // Running or not, in the order of registration.
  std::vector<NodeIdentity> running{};   // With node, incarnation and cluster id.
  size_t kafka_brokers = 0;              // Running brokers of Apache Kafka.

  // Whether a broker with the same id and another data directory is running.
  bool HasOtherProcessOf(const NodeIdentity& self) const;
};

class RosterDiscovery {
 public:
  // Brokers that start together, or that already have a cluster, register within this time.
  static constexpr Duration kRosterSettleTime = Millis(1500);
  // How long a single broker waits for a ZooKeeper that may be starting, and for one that
  // probably does not exist.
  static constexpr Duration kStartingWait = std::chrono::seconds(18);
  static constexpr Duration kAbsentWait = std::chrono::seconds(3);
  // Longer than the ZooKeeper session of a process that was killed.
  static constexpr Duration kSameIdWait = std::chrono::seconds(20);

  struct Options {
    NodeIdentity self{};
    std::string several_brokers_key{};  // As in ZooKeeperSettings.
    bool is_local = false;              // As in ZooKeeperSettings.
  };

  RosterDiscovery(Options options, MonoTime now) : options_(std::move(options)), started_(now) {}

  // Records the result of reading the roster. NotFound means an unknown host name.
  void OnRoster(absl::StatusOr<Roster> roster, MonoTime now);
  Discovered Evaluate() const;

 private:
  Discovered WithoutRoster() const;

  const Options options_;
  const MonoTime started_;
  absl::StatusOr<Roster> roster_ = absl::UnavailableError("no response yet");
  // From the start to the end of the last attempt. One in progress may still reach ZooKeeper.
  Duration attempted_for_{};
  bool was_reached_ = false;
  MonoTime changed_at_{};  // When `registered` last changed.
  MonoTime read_at_{};
  std::optional<MonoTime> same_id_since_;
};

// A message if the roster has brokers of a cluster other than `cluster_id`; otherwise empty.
std::string ConflictIn(const Roster& roster, const std::string& cluster_id);

// --- A node that has run alone ---

// Fails if `named`, a node from the configuration, has adopted a proposal other than `own`.
absl::Status CheckSameCluster(const FormationProposal& own, const FormationStatus& named);

}  // namespace garam
