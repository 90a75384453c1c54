// The table of what can be changed of a broker while it runs, beside the defaults of topics.
#include <algorithm>
#include <array>

#include "broker/config/config_registry.h"

namespace garam {
namespace {

using enum ConfigType;

constexpr std::string_view kIdle = "Kept and shown; there is nothing here that it would change";

// Those that a broker reads at its start, too, are in the table of its own keys.
constexpr std::array kOwn = {
    std::string_view("group.consumer.assignment.interval.ms"),
    std::string_view("group.streams.assignment.interval.ms"),
    std::string_view("log.cleaner.backoff.ms"),
    std::string_view("log.cleaner.dedupe.buffer.size"),
    std::string_view("log.cleaner.io.max.bytes.per.second"),
    std::string_view("log.cleaner.threads"),
    std::string_view("producer.id.expiration.ms"),
};

constexpr std::array kRunningOptions = {
    ConfigOption{"background.threads", kInt, "10", kIdle, 1},
    ConfigOption{"errors.deadletterqueue.auto.create.topics.enable", kBoolean, "false", kIdle},
    ConfigOption{"errors.deadletterqueue.topic.name.prefix", kString, "dlq.", kIdle},
    ConfigOption{"follower.fetch.last.tiered.offset.enable", kBoolean, "false", kIdle},
    ConfigOption{
        "follower.replication.throttled.rate", kLong, "9223372036854775807",
        "Bytes a second that come to replicas which are being filled, of the partitions that "
        "follower.replication.throttled.replicas names",
        0},
    ConfigOption{"group.coordinator.cached.buffer.max.bytes", kInt, "1048588", kIdle, 524288},
    ConfigOption{"group.share.assignment.interval.ms", kInt, "1000", kIdle, 0},
    ConfigOption{
        "leader.replication.throttled.rate", kLong, "9223372036854775807",
        "Bytes a second that go to replicas which are being filled, of the partitions that "
        "leader.replication.throttled.replicas names",
        0},
    ConfigOption{"log.cleaner.io.buffer.load.factor", kDouble, "0.9", kIdle},
    ConfigOption{"log.cleaner.io.buffer.size", kInt, "524288", kIdle, 0},
    ConfigOption{"metric.reporters", kList, "org.apache.kafka.common.metrics.JmxReporter", kIdle},
    ConfigOption{"num.io.threads", kInt, "8", kIdle, 1},
    ConfigOption{"num.network.threads", kInt, "3", kIdle, 1},
    ConfigOption{"num.recovery.threads.per.data.dir", kInt, "2", kIdle, 1},
    ConfigOption{"num.replica.fetchers", kInt, "1", kIdle, 1},
    ConfigOption{"remote.fetch.max.wait.ms", kInt, "500", kIdle, 1},
    ConfigOption{"remote.list.offsets.request.timeout.ms", kLong, "30000", kIdle, 1},
    ConfigOption{"remote.log.index.file.cache.total.size.bytes", kLong, "1073741824", kIdle, 1},
    ConfigOption{"remote.log.manager.copier.thread.pool.size", kInt, "10", kIdle, 1},
    ConfigOption{"remote.log.manager.copy.max.bytes.per.second", kLong, "9223372036854775807",
                 kIdle, 1},
    ConfigOption{"remote.log.manager.expiration.thread.pool.size", kInt, "10", kIdle, 1},
    ConfigOption{"remote.log.manager.fetch.max.bytes.per.second", kLong, "9223372036854775807",
                 kIdle, 1},
    ConfigOption{"remote.log.manager.follower.thread.pool.size", kInt, "2", kIdle, 1},
    ConfigOption{"remote.log.reader.threads", kInt, "10", kIdle, 1},
    ConfigOption{"replica.alter.log.dirs.io.max.bytes.per.second", kLong, "9223372036854775807",
                 kIdle, 0},
    ConfigOption{"sasl.enabled.mechanisms", kList, "GSSAPI", kIdle},
    ConfigOption{"sasl.jaas.config", kPassword, nullptr, kIdle},
    ConfigOption{"sasl.kerberos.kinit.cmd", kString, "/usr/bin/kinit", kIdle},
    ConfigOption{"sasl.kerberos.min.time.before.relogin", kLong, "60000", kIdle},
    ConfigOption{"sasl.kerberos.principal.to.local.rules", kList, "DEFAULT", kIdle},
    ConfigOption{"sasl.kerberos.service.name", kString, nullptr, kIdle},
    ConfigOption{"sasl.kerberos.ticket.renew.jitter", kDouble, "0.05", kIdle},
    ConfigOption{"sasl.kerberos.ticket.renew.window.factor", kDouble, "0.8", kIdle},
    ConfigOption{"sasl.login.refresh.buffer.seconds", kShort, "300", kIdle},
    ConfigOption{"sasl.login.refresh.min.period.seconds", kShort, "60", kIdle},
    ConfigOption{"sasl.login.refresh.window.factor", kDouble, "0.8", kIdle},
    ConfigOption{"sasl.login.refresh.window.jitter", kDouble, "0.05", kIdle},
    ConfigOption{"sasl.mechanism.inter.broker.protocol", kString, "GSSAPI", kIdle},
    ConfigOption{"share.coordinator.cached.buffer.max.bytes", kInt, "1048588", kIdle, 524288},
    ConfigOption{"ssl.cipher.suites", kList, "", kIdle},
    ConfigOption{"ssl.client.auth", kString, "none", kIdle, 0, kUnlimited,
                 "required, requested, none"},
    ConfigOption{"ssl.enabled.protocols", kList, "TLSv1.2,TLSv1.3", kIdle},
    ConfigOption{"ssl.endpoint.identification.algorithm", kString, "https", kIdle},
    ConfigOption{"ssl.engine.factory.class", kClass, nullptr, kIdle},
    ConfigOption{"ssl.key.password", kPassword, nullptr, kIdle},
    ConfigOption{"ssl.keymanager.algorithm", kString, "SunX509", kIdle},
    ConfigOption{"ssl.keystore.certificate.chain", kPassword, nullptr, kIdle},
    ConfigOption{"ssl.keystore.key", kPassword, nullptr, kIdle},
    ConfigOption{"ssl.keystore.location", kString, nullptr, kIdle},
    ConfigOption{"ssl.keystore.password", kPassword, nullptr, kIdle},
    ConfigOption{"ssl.keystore.type", kString, "JKS", kIdle},
    ConfigOption{"ssl.protocol", kString, "TLSv1.3", kIdle},
    ConfigOption{"ssl.provider", kString, nullptr, kIdle},
    ConfigOption{"ssl.secure.random.implementation", kString, nullptr, kIdle},
    ConfigOption{"ssl.trustmanager.algorithm", kString, "PKIX", kIdle},
    ConfigOption{"ssl.truststore.certificates", kPassword, nullptr, kIdle},
    ConfigOption{"ssl.truststore.location", kString, nullptr, kIdle},
    ConfigOption{"ssl.truststore.password", kPassword, nullptr, kIdle},
    ConfigOption{"ssl.truststore.type", kString, "JKS", kIdle},
    ConfigOption{"transaction.partition.verification.enable", kBoolean, "true", kIdle},
};

}  // namespace

std::span<const ConfigOption> RunningOptions() { return kRunningOptions; }

const ConfigOption* FindRunningOption(std::string_view name) {
  if (const TopicOption* topic = FindTopicOptionByBrokerKey(name)) return &topic->option;
  if (std::find(kOwn.begin(), kOwn.end(), name) != kOwn.end()) return FindBrokerOption(name);
  const auto found = std::find_if(kRunningOptions.begin(), kRunningOptions.end(),
                                  [&](const ConfigOption& option) { return option.name == name; });
  return found == kRunningOptions.end() ? nullptr : &*found;
}

bool IsOfOneBroker(std::string_view name) {
  return name.starts_with("sasl.") || name.starts_with("ssl.") ||
         name.starts_with("listener.name.");
}

}  // namespace garam
