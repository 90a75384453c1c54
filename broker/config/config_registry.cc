#include "broker/config/config_registry.h"

#include <algorithm>
#include <array>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "broker/config/config_listener_keys.h"
#include "common/text/edit_distance.h"

namespace garam {
namespace {

// Keys that distributions of Kafka add under a name of their own, or that users name themselves.
constexpr std::array<std::string_view, 10> kForeignPrefixes = {
    "confluent.",  "listener.name.", "log4j.",      "metric.",    "metrics.",
    "remote.log.", "rlmm.config.",   "rsm.config.", "zookeeper.", "config.providers.",
};

// A key that leaves ForeignKafkaKeys() because it gets a meaning is added here, unless it is a
// security key.
constexpr std::string_view kFormerlyIgnoredKeys[] = {
    "add.partitions.to.txn.retry.backoff.max.ms",
    "advertised.host.name",
    "advertised.port",
    "alter.config.policy.class.name",
    "client.quota.callback.class",
    "config.providers",
    "cordoned.log.dirs",
    "create.topic.policy.class.name",
    "errors.deadletterqueue.auto.create.topics.enable",
    "errors.deadletterqueue.topic.name.prefix",
    "garam.cluster.id",  // As CLUSTER_ID.
    "group.share.assignment.interval.ms",
    "group.share.delivery.count.limit",
    "group.share.heartbeat.interval.ms",
    "group.share.max.assignment.interval.ms",
    "group.share.max.delivery.count.limit",
    "group.share.max.heartbeat.interval.ms",
    "group.share.max.partition.max.record.locks",
    "group.share.max.record.lock.duration.ms",
    "group.share.max.session.timeout.ms",
    "group.share.max.share.sessions",
    "group.share.max.size",
    "group.share.min.assignment.interval.ms",
    "group.share.min.delivery.count.limit",
    "group.share.min.heartbeat.interval.ms",
    "group.share.min.partition.max.record.locks",
    "group.share.min.record.lock.duration.ms",
    "group.share.min.session.timeout.ms",
    "group.share.partition.max.record.locks",
    "group.share.record.lock.duration.ms",
    "group.share.session.timeout.ms",
    "group.streams.assignment.interval.ms",
    "group.streams.heartbeat.interval.ms",
    "group.streams.initial.rebalance.delay.ms",
    "group.streams.max.assignment.interval.ms",
    "group.streams.max.heartbeat.interval.ms",
    "group.streams.max.session.timeout.ms",
    "group.streams.max.size",
    "group.streams.max.standby.replicas",
    "group.streams.min.assignment.interval.ms",
    "group.streams.min.heartbeat.interval.ms",
    "group.streams.min.session.timeout.ms",
    "group.streams.num.standby.replicas",
    "group.streams.session.timeout.ms",
    "inter.broker.listener.name",
    "max.connection.creation.rate",
    "max.connections.per.ip.overrides",
    "port",
    "remote.fetch.max.wait.ms",
    "remote.list.offsets.request.timeout.ms",
    "remote.log.manager.copy.max.bytes.per.second",
    "remote.log.manager.fetch.max.bytes.per.second",
    "remote.log.manager.task.retry.backoff.max.ms",
    "remote.log.manager.task.retry.backoff.ms",
    "remote.log.storage.system.enable",
    "replica.selector.class",
    "security.inter.broker.protocol",
    "share.coordinator.write.timeout.ms",
    "transaction.abort.timed.out.transaction.cleanup.interval.ms",
    "transaction.max.timeout.ms",
    "transaction.remove.expired.transaction.cleanup.interval.ms",
    "transaction.state.log.min.isr",
    "transaction.state.log.num.partitions",
    "transaction.state.log.replication.factor",
    "transaction.state.log.segment.bytes",
    "transactional.id.expiration.ms",
    "zookeeper.ssl.client.enable",
};

void Consider(std::string_view name, std::string_view candidate, NearestKey& nearest) {
  const size_t distance = EditDistance(name, candidate);
  if (!nearest.name.empty() && nearest.distance <= distance) return;
  nearest = {.name = std::string(candidate), .distance = distance};
}

}  // namespace

const ConfigOption* FindBrokerOption(std::string_view name) {
  for (const ConfigOption& option : BrokerOptions()) {
    if (option.name == name) return &option;
  }
  const TopicOption* topic = FindTopicOptionByBrokerKey(name);
  return topic == nullptr ? nullptr : &topic->option;
}

const ConfigOption* FindListenerLimit(std::string_view name) {
  if (!name.starts_with(kListenerKeyPrefix)) return nullptr;
  for (const std::string_view suffix : {".max.connections", ".max.connection.creation.rate"}) {
    if (name.ends_with(suffix)) return FindBrokerOption(suffix.substr(1));
  }
  return nullptr;
}

std::string ListenerKey(std::string_view listener, std::string_view name) {
  return absl::StrCat(std::string(kListenerKeyPrefix), absl::AsciiStrToLower(std::string(listener)),
                      ".", std::string(name));
}

bool WasIgnoredByARelease(std::string_view name) {
  return IsForeignKafkaKey(name) ||
         std::ranges::find(kFormerlyIgnoredKeys, name) != std::end(kFormerlyIgnoredKeys);
}

int64_t CleanerRate(std::string_view bytes_per_second) {
  constexpr double kRateMax = 1e15;  // Above this it is none.
  const double rate = ConfigDouble(bytes_per_second);
  return rate < kRateMax ? static_cast<int64_t>(rate) : 0;
}

bool IsForeignKafkaKey(std::string_view name) {
  const auto keys = ForeignKafkaKeys();
  if (std::binary_search(keys.begin(), keys.end(), name)) return true;
  return std::any_of(kForeignPrefixes.begin(), kForeignPrefixes.end(),
                     [&](std::string_view prefix) { return name.starts_with(prefix); });
}

NearestKey NearestBrokerKey(std::string_view name) {
  NearestKey nearest;
  for (const ConfigOption& option : BrokerOptions()) Consider(name, option.name, nearest);
  for (const TopicOption& topic : TopicOptions()) {
    if (!topic.broker_key.empty()) Consider(name, topic.broker_key, nearest);
  }
  for (std::string_view key : ForeignKafkaKeys()) Consider(name, key, nearest);
  return nearest;
}

NearestKey NearestTopicKey(std::string_view name) {
  NearestKey nearest;
  for (const TopicOption& topic : TopicOptions()) Consider(name, topic.option.name, nearest);
  return nearest;
}

}  // namespace garam
