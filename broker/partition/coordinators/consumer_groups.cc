#include "broker/partition/coordinators/consumer_groups.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "broker/config/config_option.h"
#include "broker/config/dynamic_config.h"
#include "broker/events/event_log.h"
#include "broker/replica/shard.h"
#include "coordinator/groups/base/group_topics.h"
#include "coordinator/metadata/image/cluster_level.h"

namespace garam {
namespace {

// Adapts a metadata image to the GroupTopics interface.
class ImageTopics final : public GroupTopics {
 public:
  explicit ImageTopics(std::shared_ptr<const MetadataImage> image) : image_(std::move(image)) {}

  int64_t version() const override { return image_->applied_index().value(); }

  std::optional<AssignorTopic> Find(const std::string& name) const override {
    const std::shared_ptr<const TopicImage> topic = image_->FindTopic(name);
    if (topic == nullptr) return std::nullopt;
    AssignorTopic found;
    found.id = topic->id;
    found.name = topic->name;
    found.partition_count = static_cast<int32_t>(topic->partitions.size());
    for (const PartitionImage& partition : topic->partitions) {
      std::vector<std::string>& racks = found.racks.emplace_back();
      for (const ReplicaImage& replica : partition.replicas) {
        const BrokerImage* const broker = image_->FindBroker(replica.node);
        if (broker != nullptr && broker->rack) racks.push_back(*broker->rack);
      }
    }
    return found;
  }

  std::optional<std::string> NameOf(const TopicId& id) const override {
    const std::shared_ptr<const TopicImage> topic = image_->FindTopic(id);
    return topic == nullptr ? std::nullopt : std::optional(topic->name);
  }

  void ForEachName(absl::FunctionRef<void(const std::string& name)> visit) const override {
    image_->ForEachTopic(
        [&](const std::shared_ptr<const TopicImage>& topic) { visit(topic->name); });
  }

 private:
  const std::shared_ptr<const MetadataImage> image_;
};

// The effective configuration of a group. The group's own settings override the broker's dynamic
// settings, which override the defaults passed in.
class GroupConfigs {
 public:
  // `kind` is "consumer", "share" or "streams".
  GroupConfigs(const MetadataImage& image, NodeId node, std::string_view kind,
               std::string_view group)
      : image_(image),
        node_(node),
        kind_(kind),
        group_configs_(image.ConfigsOf(ConfiguredKind::kGroup, group)) {}

  void OverrideTimes(ConsumerTimes& times) const {
    const std::string broker_key = absl::StrCat("group.", kind_, ".assignment.interval.ms");
    if (const auto value = SetWhileRunning(image_, node_, broker_key)) {
      times.assignment_interval = Millis(ConfigInt(*value));
    }
    Override("session.timeout.ms", times.session_timeout);
    Override("heartbeat.interval.ms", times.heartbeat_interval);
    Override("assignment.interval.ms", times.assignment_interval);
  }
  void Override(std::string_view key, Duration& to) const {
    if (const auto value = Find(key)) to = Millis(ConfigInt(*value));
  }
  // The value was validated when it was set.
  std::optional<std::string> Find(std::string_view key) const {
    const auto value = group_configs_.find(absl::StrCat(kind_, ".", std::string(key)));
    return value == group_configs_.end() ? std::nullopt : std::optional(value->second);
  }

 private:
  const MetadataImage& image_;
  const NodeId node_;
  const std::string kind_;
  const ConfigMap& group_configs_;
};

StreamsSettings StreamsSettingsOf(const GroupConfigs& configs, StreamsSettings settings) {
  configs.OverrideTimes(settings);
  configs.Override("initial.rebalance.delay.ms", settings.initial_rebalance_delay);
  if (const auto replicas = configs.Find("num.standby.replicas")) {
    settings.standby_replicas = static_cast<int32_t>(ConfigInt(*replicas));
  }
  if (const auto tags = configs.Find("rack.aware.assignment.tags")) {
    settings.rack_tags = ConfigList(*tags);
  }
  return settings;
}

void RecordRebalance(const CompletedRebalance& rebalance, CoordinatorTimes& times, EventLog* log) {
  if (rebalance.members > 0) times.AddRebalance(rebalance.cause, rebalance.took);
  if (log == nullptr) return;
  log->AddRebalance(rebalance.group, {.cause = rebalance.cause,
                                      .epoch = rebalance.generation,
                                      .duration_us = rebalance.took / std::chrono::microseconds(1),
                                      .protocol = std::string(rebalance.protocol),
                                      .member_id = rebalance.member.id,
                                      .client_id = rebalance.member.client_id,
                                      .members = static_cast<int32_t>(rebalance.members),
                                      .moved = rebalance.moved});
}

}  // namespace

ConsumerGroups::ConsumerGroups(const CoordinatorHost::Parts& parts, const GroupSettings& settings,
                               const Image& image, const CatchUp& catch_up, CoordinatorTimes& times)
    : settings_(settings),
      coordinator_(EnvOf(parts.context.shard, image, times)),
      // Catch up the metadata before each expiration: offsets of a topic that the image lacks
      // expire even while the group subscribes to it.
      host_(parts, coordinator_,
            {settings.commit_timeout, settings.expiry_check_every,
             [catch_up, shard = parts.context.shard.id()](CoordinatorHost::StatusDone done) {
               catch_up(shard, std::move(done));
             }}) {}

GroupCoordinator::Env ConsumerGroups::EnvOf(Shard& shard, const Image& image,
                                            CoordinatorTimes& times) {
  const auto times_of = [&](std::string_view kind, const ConsumerTimes& defaults) {
    return [image, node = shard.self(), kind, defaults](const std::string& group) {
      ConsumerTimes found = defaults;
      GroupConfigs(*image(), node, kind, group).OverrideTimes(found);
      return found;
    };
  };
  return {.limits = settings_.limits,
          .random = shard.random(),
          .now = [&shard] { return Moment{shard.now(), shard.clock().WallMs()}; },
          .append =
              [this](const std::vector<GroupRecord>& records, GroupCoordinator::StatusDone done) {
                host_.Append(records, std::move(done));
              },
          .topics = [image] { return std::make_shared<ImageTopics>(image()); },
          .drain = [this](GroupCoordinator::StatusDone done) { host_.Drain(std::move(done)); },
          .times = times_of("consumer", settings_.limits.consumers),
          .memory = settings_.memory.get(),
          .append_pending =
              [this](const std::vector<GroupRecord>& records, const ProducerIdentity& producer,
                     const TransactionPermit& permit, GroupCoordinator::StatusDone done) {
                host_.Append(records, std::move(done), producer, permit);
              },
          .rebalanced =
              [&times, &shard](const CompletedRebalance& rebalance) {
                RecordRebalance(rebalance, times, shard.event_log());
              },
          .streams_settings =
              [this, image, node = shard.self()](const std::string& group) {
                return StreamsSettingsOf(GroupConfigs(*image(), node, "streams", group),
                                         settings_.limits.streams);
              },
          .share_times = times_of("share", settings_.limits.shares),
          .may_store_share_updates =
              [image] { return ClusterLevelOf(*image()) >= kShareUpdatesLevel; }};
}

}  // namespace garam
