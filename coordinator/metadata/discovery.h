// How a blank node learns which nodes to ask for its cluster, where its configuration does not list
// them by id (docs/design/membership.md#formation). The result goes to Formation::Relist.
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
#include "coordinator/metadata/formation_types.h"

namespace garam {

struct Discovered {
  std::vector<ListedNode> listed{};
  NodeId proposer = kNoNode;
  std::string waiting_for{};  // A line for the log; may be empty.
  absl::Status refusal{};     // Not OK: this node must not start.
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

// The brokers that are registered at a meeting point, including this one.
struct Roster {
  std::vector<ListedNode> registered{};  // Running or not, in the order of their first visits.
  std::vector<NodeIdentity> running{};   // With node, incarnation and cluster id.
  size_t kafka_brokers = 0;              // Running brokers of Apache Kafka.

  // Whether a broker with the same id and another data directory is running.
  bool HasOtherProcessOf(const NodeIdentity& self) const;
};

class MeetingDiscovery {
 public:
  // Brokers that start together, or that already have a cluster, register within this time.
  static constexpr Duration kRosterSettles = Millis(1500);
  // How long a single broker waits for a ZooKeeper that may be starting, and for one that is
  // probably not there at all.
  static constexpr Duration kStartingWait = std::chrono::seconds(18);
  static constexpr Duration kAbsentWait = std::chrono::seconds(3);
  // Longer than the ZooKeeper session of a process that was killed.
  static constexpr Duration kSameIdWait = std::chrono::seconds(20);

  struct Options {
    NodeIdentity self{};
    std::string several_brokers_key{};  // As in ZooKeeperSettings.
    bool is_local = false;              // The same.
  };

  MeetingDiscovery(Options options, MonoTime now) : options_(std::move(options)), started_(now) {}

  // An error of the kind NotFound means that the name of the host is unknown.
  void OnVisit(absl::StatusOr<Roster> roster, MonoTime now);
  Discovered Look(MonoTime now) const;

 private:
  Discovered WithoutRoster(MonoTime now) const;

  const Options options_;
  const MonoTime started_;
  absl::StatusOr<Roster> roster_ = absl::UnavailableError("no response yet");
  bool was_reached_ = false;
  MonoTime changed_at_{};  // When `registered` was first seen as it is.
  MonoTime visited_at_{};
  std::optional<MonoTime> same_id_since_;
};

// One line if brokers of another cluster than `cluster_id` use the meeting point; otherwise empty.
std::string ConflictIn(const Roster& roster, const std::string& cluster_id);

// --- A node that has run alone ---

// Fails if one of the nodes that the configuration names holds another proposal than `own`.
absl::Status CheckSameCluster(const FormationProposal& own, const FormationStatus& named);

}  // namespace garam
