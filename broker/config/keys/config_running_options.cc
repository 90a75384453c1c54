// The dynamic broker keys, other than the topic defaults.
#include <algorithm>
#include <array>

#include "broker/config/config_registry.h"

namespace garam {
namespace {

using enum ConfigType;

constexpr ConfigOption OnlyStored(std::string_view name, ConfigType type, const char* fallback,
                                  double min = ConfigOption().min) {
  return {.name = name,
          .type = type,
          .fallback = fallback,
          .doc = "No effect in Garam; the value is only stored and shown",
          .min = min,
          .has_effect = false};
}

// Dynamic keys that the broker also reads at startup. BrokerOptions() defines them.
constexpr std::array kDynamicBrokerKeys = {
    kDeadLetterAutoCreateKey,
    kDeadLetterPrefixKey,
    std::string_view("group.consumer.assignment.interval.ms"),
    std::string_view("group.share.assignment.interval.ms"),
    std::string_view("group.streams.assignment.interval.ms"),
    std::string_view("log.cleaner.backoff.ms"),
    std::string_view("log.cleaner.dedupe.buffer.size"),
    std::string_view("log.cleaner.io.max.bytes.per.second"),
    std::string_view("log.cleaner.threads"),
    std::string_view("producer.id.expiration.ms"),
    std::string_view("remote.log.manager.copy.max.bytes.per.second"),
    std::string_view("remote.log.manager.fetch.max.bytes.per.second"),
    // As in Kafka, these are accepted at run time, but only their static values have an effect.
    std::string_view("remote.fetch.max.wait.ms"),
    std::string_view("remote.list.offsets.request.timeout.ms"),
    // As in Kafka, these are accepted for one broker. Only the stores change at run time, and only
    // with the prefix of a listener (dynamic_tls.h).
    std::string_view("sasl.enabled.mechanisms"),
    std::string_view("sasl.jaas.config"),
    std::string_view("sasl.mechanism.inter.broker.protocol"),
    std::string_view("ssl.cipher.suites"),
    std::string_view("ssl.client.auth"),
    std::string_view("ssl.enabled.protocols"),
    std::string_view("ssl.endpoint.identification.algorithm"),
    std::string_view("ssl.key.password"),
    std::string_view("ssl.keystore.certificate.chain"),
    std::string_view("ssl.keystore.key"),
    std::string_view("ssl.keystore.location"),
    std::string_view("ssl.keystore.password"),
    std::string_view("ssl.keystore.type"),
    std::string_view("ssl.truststore.certificates"),
    std::string_view("ssl.truststore.location"),
    std::string_view("ssl.truststore.password"),
    std::string_view("ssl.truststore.type"),
};

constexpr std::array kRunningOptions = {
    OnlyStored("background.threads", kInt, "10", 1),
    OnlyStored("follower.fetch.last.tiered.offset.enable", kBoolean, "false"),
    ConfigOption{"follower.replication.throttled.rate", kLong, "9223372036854775807",
                 "The maximum rate, in bytes per second, at which the replicas in "
                 "follower.replication.throttled.replicas receive records while they catch up",
                 0},
    OnlyStored("group.coordinator.cached.buffer.max.bytes", kInt, "1048588", 524288),
    ConfigOption{
        "leader.replication.throttled.rate", kLong, "9223372036854775807",
        "The maximum rate, in bytes per second, at which the leaders in "
        "leader.replication.throttled.replicas send records to replicas that are catching up",
        0},
    OnlyStored("log.cleaner.io.buffer.load.factor", kDouble, "0.9"),
    OnlyStored("log.cleaner.io.buffer.size", kInt, "524288", 0),
    OnlyStored("metric.reporters", kList, "org.apache.kafka.common.metrics.JmxReporter"),
    OnlyStored("num.io.threads", kInt, "8", 1),
    OnlyStored("num.network.threads", kInt, "3", 1),
    OnlyStored("num.recovery.threads.per.data.dir", kInt, "2", 1),
    OnlyStored("num.replica.fetchers", kInt, "1", 1),
    OnlyStored("remote.log.index.file.cache.total.size.bytes", kLong, "1073741824", 1),
    OnlyStored("remote.log.manager.copier.thread.pool.size", kInt, "10", 1),
    OnlyStored("remote.log.manager.expiration.thread.pool.size", kInt, "10", 1),
    OnlyStored("remote.log.manager.follower.thread.pool.size", kInt, "2", 1),
    OnlyStored("remote.log.reader.threads", kInt, "10", 1),
    OnlyStored("replica.alter.log.dirs.io.max.bytes.per.second", kLong, "9223372036854775807", 0),
    OnlyStored("sasl.kerberos.kinit.cmd", kString, "/usr/bin/kinit"),
    OnlyStored("sasl.kerberos.min.time.before.relogin", kLong, "60000"),
    OnlyStored("sasl.kerberos.principal.to.local.rules", kList, "DEFAULT"),
    OnlyStored("sasl.kerberos.service.name", kString, nullptr),
    OnlyStored("sasl.kerberos.ticket.renew.jitter", kDouble, "0.05"),
    OnlyStored("sasl.kerberos.ticket.renew.window.factor", kDouble, "0.8"),
    OnlyStored("sasl.login.refresh.buffer.seconds", kShort, "300"),
    OnlyStored("sasl.login.refresh.min.period.seconds", kShort, "60"),
    OnlyStored("sasl.login.refresh.window.factor", kDouble, "0.8"),
    OnlyStored("sasl.login.refresh.window.jitter", kDouble, "0.05"),
    OnlyStored("share.coordinator.cached.buffer.max.bytes", kInt, "1048588", 524288),
    OnlyStored("ssl.engine.factory.class", kClass, nullptr),
    OnlyStored("ssl.keymanager.algorithm", kString, "SunX509"),
    OnlyStored("ssl.protocol", kString, "TLSv1.3"),
    OnlyStored("ssl.provider", kString, nullptr),
    OnlyStored("ssl.secure.random.implementation", kString, nullptr),
    OnlyStored("ssl.trustmanager.algorithm", kString, "PKIX"),
    OnlyStored("transaction.partition.verification.enable", kBoolean, "true"),
};

}  // namespace

std::span<const ConfigOption> RunningOptions() { return kRunningOptions; }

const ConfigOption* FindRunningOption(std::string_view name) {
  if (const TopicOption* topic = FindTopicOptionByBrokerKey(name)) return &topic->option;
  if (std::ranges::contains(kDynamicBrokerKeys, name)) return FindBrokerOption(name);
  const auto found = std::find_if(kRunningOptions.begin(), kRunningOptions.end(),
                                  [&](const ConfigOption& option) { return option.name == name; });
  return found == kRunningOptions.end() ? nullptr : &*found;
}

bool IsOfOneBroker(std::string_view name) {
  return name.starts_with("sasl.") || name.starts_with("ssl.") ||
         name.starts_with("listener.name.");
}

}  // namespace garam
