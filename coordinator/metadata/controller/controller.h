// What the controller (the leader of group 0) decides. Pure: an image, who is alive, a request and
// randomness go in; commands for group 0's log and answers come out.
//
// Plan on the image that has every command of yours applied, also those that are not committed
// yet: ControllerTurn::image.
//
// Threads: any. Errors: Errc in Status, with the messages that Kafka's users know.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "common/ids.h"
#include "common/random.h"
#include "common/status.h"
#include "common/uuid.h"
#include "coordinator/metadata/controller/quorum_watch.h"
#include "coordinator/metadata/controller/replica_view.h"
#include "coordinator/metadata/image/formation_types.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam {

// One replica assignment that a client chose itself.
struct ManualAssignment {
  int32_t partition = 0;
  std::vector<NodeId> replicas{};
  friend bool operator==(const ManualAssignment&, const ManualAssignment&) = default;
};

struct ConfigEntry {
  std::string name{};
  std::optional<std::string> value{};
  friend bool operator==(const ConfigEntry&, const ConfigEntry&) = default;
};

// A topic that somebody wants created.
struct TopicSpec {
  std::string name{};
  int32_t num_partitions = -1;      // -1: the broker's num.partitions.
  int32_t replication_factor = -1;  // -1: default.replication.factor, or min(3, brokers).
  std::vector<ManualAssignment> assignments{};  // Not empty: the two above must be -1.
  std::vector<ConfigEntry> configs{};
  friend bool operator==(const TopicSpec&, const TopicSpec&) = default;
};

// Where a config's value comes from; the numbers are Kafka's.
enum class ConfigSource : int8_t {
  kUnknown = 0,
  kTopic = 1,
  kDynamicBroker = 2,
  kDynamicDefaultBroker = 3,
  kStaticBroker = 4,
  kDefault = 5,
  kBrokerLogger = 6,
  kClientMetrics = 7,
  kGroup = 8,
};

enum class ConfigScope { kTopic, kBroker, kGroup, kClientMetrics };

struct EffectiveConfig {
  std::string name{};
  std::optional<std::string> value{};
  ConfigSource source = ConfigSource::kDefault;
  bool read_only = false;
  bool sensitive = false;
  friend bool operator==(const EffectiveConfig&, const EffectiveConfig&) = default;
};

struct CreatedTopic {
  std::string name{};
  TopicId id{};  // Zero after validate_only.
  int32_t num_partitions = 0;
  int32_t replication_factor = 0;
  std::vector<EffectiveConfig> configs{};  // All of them, by name.
  friend bool operator==(const CreatedTopic&, const CreatedTopic&) = default;
};

// What the controller takes from its own configuration.
struct ControllerDefaults {
  int32_t num_partitions = 1;
  std::optional<int32_t> replication_factor{};  // Unset: min(3, brokers).
  int32_t internal_replication_factor = 3;  // Of internal topics, once there are so many brokers.
  int32_t partitions_per_request_max = 10000;
  int64_t partitions_per_cluster_max = 200000;
  bool delete_topic_enable = true;
  // These validate configs and bring them into the form in which they are stored. Unset: any config
  // is taken as it is.
  // A topic's own; returns the full effective list, or kInvalidConfig naming the key.
  std::function<absl::StatusOr<std::vector<EffectiveConfig>>(ConfigMap& configs)> take_configs;
  // All that is to be set for a broker while it runs; kNoNode: for every one.
  std::function<absl::Status(NodeId node, ConfigMap& configs)> take_broker_configs;
  // All that is to be set for a group, or for a subscription to the metrics of clients.
  std::function<absl::Status(ConfiguredKind kind, ConfigMap& configs)> take_resource_configs;
  // What a key that is a list holds where nothing is set; nothing when it is no list. Unset: none
  // is.
  std::function<std::optional<std::string>(ConfigScope scope, const std::string& key)> list_default;
};

// What a request is planned on, and where its commands go
// (coordinator/metadata/controller/controller_messages.h).
struct ControllerTurn {
  const std::shared_ptr<const MetadataImage>& image;  // Has what was proposed.
  std::set<NodeId> live;
  const ControllerDefaults& defaults;
  Random& random;
  // Takes a command for group 0's log; an empty one changes nothing. On failure the whole request
  // fails: this broker is the controller no more.
  std::function<absl::Status(std::string command)> propose;
  // Whose process `node` was found to be; 0: not known.
  std::function<Incarnation(NodeId node)> incarnation;
  std::function<QuorumState()> quorum;
  std::vector<std::string> warnings{};  // For the log, a line each.
  ReplicaView replicas{};
};

// Plans and proposes one item after the other, so that each sees what those before it have changed.
// A status for each item. `plan(item)` gives its command.
template <class Item, class PlanItem>
absl::StatusOr<std::vector<absl::Status>> ProposeEach(ControllerTurn& turn,
                                                      const std::vector<Item>& items,
                                                      bool validate_only, PlanItem plan) {
  std::vector<absl::Status> statuses;
  for (const Item& item : items) {
    absl::StatusOr<std::string> command = plan(item);
    statuses.push_back(command.status());
    if (command.ok() && !validate_only) RETURN_IF_ERROR(turn.propose(*std::move(command)));
  }
  return statuses;
}

struct PlannedTopic {
  CreatedTopic topic{};
  std::string command{};  // For group 0's log; empty when only validated.
  std::string warning{};  // One line for the log; empty when all is well.
};

struct CreateTopicsPlan {
  std::vector<absl::StatusOr<PlannedTopic>> topics{};  // One for each spec, in order.
  // The image once these commands are applied.
  std::shared_ptr<const MetadataImage> after{};
};

// The replication factor that `spec` asks for, or else the default.
int32_t ReplicasWanted(const MetadataImage& image, const ControllerDefaults& defaults,
                       const TopicSpec& spec);

CreateTopicsPlan PlanCreateTopics(const std::shared_ptr<const MetadataImage>& image,
                                  const std::set<NodeId>& live, const ControllerDefaults& defaults,
                                  const std::vector<TopicSpec>& specs, bool validate_only,
                                  Random& random, int64_t partitions_before = 0);

// The command for each topic. kUnknownTopicId when the image has none, kInvalidRequest when the
// request names it twice, kTopicDeletionDisabled.
std::vector<absl::StatusOr<std::string>> PlanDeleteTopics(const MetadataImage& image,
                                                          const ControllerDefaults& defaults,
                                                          const std::vector<TopicId>& topics);

// The command that registers `broker`; empty when the image has it already, exactly so. Refused for
// good: kInconsistentClusterId, kInvalidRequest when the id belongs to another incarnation,
// kUnsupportedVersion when the broker does not understand the cluster's format.
absl::StatusOr<std::string> PlanRegisterBroker(const MetadataImage& image,
                                               const std::set<NodeId>& live,
                                               const std::string& cluster_id,
                                               const BrokerImage& broker);

// The command that takes a broker out of the cluster. What a dead one had stays assigned to it, as
// in Kafka, and is offline. kBrokerIdNotRegistered; kInvalidRequest for the last broker, and for
// one that is alive and has replicas: it would go on serving them unseen.
absl::StatusOr<std::string> PlanUnregisterBroker(const MetadataImage& image,
                                                 const std::set<NodeId>& live, NodeId node);

// The command that gives somebody the next `count` producer ids, which begin at
// image.next_producer_id(). kInvalidRequest for none, or too many at once.
absl::StatusOr<std::string> PlanProducerIds(uint32_t count);

// The first command of a cluster.
std::string FormClusterCommand(const FormationProposal& proposal);

}  // namespace garam
