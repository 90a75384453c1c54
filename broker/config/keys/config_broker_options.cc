// The table of the broker's own keys.
#include <array>
#include <vector>

#include "broker/config/cleaner_settings.h"
#include "broker/config/config_registry.h"
#include "broker/config/config_tiering.h"
#include "broker/config/peer_security.h"

namespace garam {
namespace {

using enum ConfigType;

constexpr double kPortMax = 65535;

constexpr std::array kBrokerOptions = {
    // Who this broker is.
    ConfigOption{"node.id", kInt, nullptr,
                 "The ID of this node; default: 1; required with controller.quorum.voters", 0},
    ConfigOption{"broker.id", kInt, nullptr, "The older name of node.id"},
    ConfigOption{"broker.rack", kString, nullptr,
                 "The rack of this broker; replicas are spread across racks"},
    ConfigOption{
        "replica.selector.class", kString, nullptr,
        "With org.apache.kafka.common.replica.RackAwareReplicaSelector, a consumer that sets "
        "client.rack reads from a replica in its rack; default: consumers read from the leader"},
    ConfigOption{"log.dirs", kList, nullptr,
                 "The data directory; of several, the one with data or else the first"},
    ConfigOption{"log.dir", kString, "garam-data", "The data directory, if log.dirs is not set"},
    ConfigOption{"config.providers", kList, "",
                 "The names of the providers that replace ${NAME:PATH:KEY} in other values; each "
                 "needs config.providers.NAME.class"},
    // Who the others are.
    ConfigOption{"controller.quorum.voters", kList, nullptr,
                 "The nodes that form the cluster, as id@host:port"},
    ConfigOption{"controller.quorum.bootstrap.servers", kList, nullptr,
                 "The controllers, as host:port; used if controller.quorum.voters is not set"},
    ConfigOption{
        "garam.initial.controllers", kList, nullptr,
        "The nodes that form a new cluster when bootstrap servers are used: standalone (this "
        "node), none (other nodes) or a list of id@host:port; set by kafka-storage format"},
    ConfigOption{
        "zookeeper.connect", kString, nullptr,
        "The ZooKeeper servers through which new brokers find each other, as host:port,.../chroot; "
        "used if neither controller.quorum.voters nor controller.quorum.bootstrap.servers is set"},
    ConfigOption{"garam.initial.users", kPassword, nullptr,
                 "The SCRAM users that the cluster creates once, as "
                 "SCRAM-SHA-256=[name=NAME,password=PASSWORD],..."},
    ConfigOption{"garam.cluster.id", kString, nullptr,
                 "The cluster ID to use if this node forms a new cluster; also read from "
                 "CLUSTER_ID; default: a random ID"},
    ConfigOption{"controller.listener.names", kList, nullptr,
                 "The names of the listeners for traffic between nodes"},
    ConfigOption{"inter.broker.listener.name", kString, nullptr,
                 "The client listener that other nodes also use if there is no controller "
                 "listener; default: PLAINTEXT, or else the first listener"},
    ConfigOption{"security.inter.broker.protocol", kString, "PLAINTEXT",
                 "Without inter.broker.listener.name, the protocol and the name of the listener "
                 "whose security applies between brokers"},
    ConfigOption{"process.roles", kList, nullptr,
                 "The roles of this node; with only controller, it stores the metadata, and has no "
                 "partitions or clients",
                 0, kUnlimited, "broker, controller"},
    ConfigOption{
        "garam.control.listener", kString, nullptr,
        "The host:port on which to listen for other nodes; default: the controller listener, this "
        "node's entry in controller.quorum.voters, or the inter-broker listener"},
    ConfigOption{"garam.stream.port", kInt, "0",
                 "A separate port for replication; 0: use the control port", 0, kPortMax},
    // Where clients come in.
    ConfigOption{"listeners", kList, "PLAINTEXT://:9092",
                 "The addresses to listen on, as name://host:port"},
    ConfigOption{
        "advertised.listeners", kList, nullptr,
        "The addresses that clients receive in metadata responses; default: the listeners"},
    ConfigOption{"port", kInt, nullptr,
                 "The older form of listeners; used only with zookeeper.connect", 1, kPortMax},
    ConfigOption{"advertised.host.name", kString, nullptr,
                 "The older form of advertised.listeners; used only with zookeeper.connect"},
    ConfigOption{"advertised.port", kInt, nullptr, "The port of advertised.host.name", 1, kPortMax},
    ConfigOption{"listener.security.protocol.map", kList,
                 "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL",
                 "The security protocol of each listener name: PLAINTEXT, SSL, SASL_PLAINTEXT or "
                 "SASL_SSL. The name of garam.http.listener is GARAM_HTTP"},
    ConfigOption{"garam.http.listener", kString, nullptr,
                 "The host:port that serves /metrics, /health, /ready, /serving and the console; "
                 "default: none"},
    ConfigOption{.name = "garam.console.mode",
                 .fallback = "off",
                 .doc = "What the web console at garam.http.listener offers: off, metadata (no "
                        "records and no changes), read-only or read-write",
                 .accepted = "off, metadata, read-only, read-write"},
    ConfigOption{"garam.console.urls", kList, "",
                 "The URLs at which browsers reach each broker's garam.http.listener. The console "
                 "fails over between them, and accepts their host names"},
    ConfigOption{"garam.console.schema.registry.url", kList, "",
                 "The URLs of the Confluent-compatible schema registry with which the console "
                 "decodes and encodes records"},
    ConfigOption{"garam.console.basic.auth.user.info", kPassword, nullptr,
                 "USER:PASSWORD for the schema registry"},
    ConfigOption{"garam.console.bearer.auth.token", kPassword, nullptr,
                 "A bearer token for the schema registry"},
    ConfigOption{"garam.console.schema.registry.ssl.truststore.location", kString, nullptr,
                 "The certificates that may sign the schema registry's; default: the system's"},
    ConfigOption{"garam.console.schema.registry.ssl.truststore.type", kString, nullptr,
                 "The format of that trust store: JKS, PKCS12 or PEM"},
    ConfigOption{"garam.console.schema.registry.ssl.truststore.password", kPassword, nullptr,
                 "The password of that trust store"},
    ConfigOption{"garam.console.schema.registry.ssl.keystore.location", kString, nullptr,
                 "The console's client certificate and key for the schema registry"},
    ConfigOption{"garam.console.schema.registry.ssl.keystore.type", kString, nullptr,
                 "The format of that key store: JKS, PKCS12 or PEM"},
    ConfigOption{"garam.console.schema.registry.ssl.keystore.password", kPassword, nullptr,
                 "The password of that key store"},
    ConfigOption{"garam.console.schema.registry.ssl.key.password", kPassword, nullptr,
                 "The password of the private key in that key store"},
    ConfigOption{
        "garam.metrics.series.max", kInt, "10000",
        "The maximum number of series per metric; another metric counts the omitted series", 1},
    // Topics.
    ConfigOption{"num.partitions", kInt, "1", "The default number of partitions of a new topic", 1},
    ConfigOption{"default.replication.factor", kInt, nullptr,
                 "The default replication factor of a new topic; default: 3, or the number of "
                 "brokers if there are fewer",
                 1, 32767},
    ConfigOption{"auto.create.topics.enable", kBoolean, "true",
                 "Whether a client may create a topic by using it"},
    ConfigOption{"delete.topic.enable", kBoolean, "true", "Whether topics may be deleted"},
    ConfigOption{"auto.leader.rebalance.enable", kBoolean, "true",
                 "Whether preferred replicas regain leadership automatically"},
    ConfigOption{"garam.read.only.enable", kBoolean, "true",
                 "Whether a replica serves its committed records while its partition has lost the "
                 "majority of its replicas"},
    ConfigOption{"garam.leader.settle.ms", kInt, "5000",
                 "How long a preferred replica must be in sync before it regains leadership", 0,
                 600000},
    ConfigOption{"replica.lag.time.max.ms", kLong, "30000",
                 "How long a replica may lag before it leaves the ISR", 1},
    ConfigOption{"garam.background.min.bytes.per.second", kLong, "16000000",
                 "The rate that copies, compaction, scrubbing and deletion keep even if they delay "
                 "producers",
                 1'000'000},
    ConfigOption{
        "garam.copy.bytes.per.second", kLong, "0",
        "The maximum rate at which a replica that is far behind copies segments; 0: no limit", 0},
    ConfigOption{"garam.journal.min.logs", kInt, "3",
                 "Small appends share one fsync while this many logs of a shard are waiting for "
                 "one; 0: never",
                 0},
    ConfigOption{
        "garam.metadata.segment.bytes", kInt, "4194304",
        "The segment size of the metadata log; a snapshot replaces all but the last two segments",
        1024},
    ConfigOption{"log.retention.check.interval.ms", kLong, "300000",
                 "How often each partition is checked for segments that retention can delete", 1},
    ConfigOption{"log.retention.hours", kInt, nullptr, "log.retention.ms in hours"},
    ConfigOption{"log.retention.minutes", kInt, nullptr, "log.retention.ms in minutes"},
    ConfigOption{"log.roll.hours", kInt, nullptr, "log.roll.ms in hours", 1},
    ConfigOption{"log.roll.jitter.hours", kInt, nullptr, "log.roll.jitter.ms in hours", 0},
    ConfigOption{"producer.id.expiration.ms", kInt, "86400000",
                 "How long the state of an inactive idempotent producer is kept", 1},
    // Groups.
    ConfigOption{"group.initial.rebalance.delay.ms", kInt, "3000",
                 "How long an empty group waits for more members before its first rebalance", 0},
    ConfigOption{"group.min.session.timeout.ms", kInt, "6000",
                 "The minimum session timeout that a member may request", 1},
    ConfigOption{"group.max.session.timeout.ms", kInt, "1800000",
                 "The maximum session timeout that a member may request", 1},
    ConfigOption{"group.max.size", kInt, "2147483647",
                 "The maximum number of members in a classic group", 1},
    ConfigOption{
        "garam.groups.max", kInt, "20000",
        "The maximum number of groups per partition of __consumer_offsets, including empty groups",
        1},
    ConfigOption{"group.consumer.assignors", kList, "uniform,range",
                 "The assignors that members of a consumer-protocol group may request; the first "
                 "is the default",
                 0, kUnlimited, "uniform, range"},
    ConfigOption{"group.consumer.assignment.interval.ms", kInt, "1000",
                 "The minimum time between two assignments of a consumer-protocol group", 0},
    ConfigOption{"group.consumer.min.assignment.interval.ms", kInt, "0",
                 "The minimum value of the group configuration consumer.assignment.interval.ms", 0},
    ConfigOption{"group.consumer.max.assignment.interval.ms", kInt, "15000",
                 "The maximum value of the group configuration consumer.assignment.interval.ms", 0},
    ConfigOption{"group.consumer.heartbeat.interval.ms", kInt, "5000",
                 "The heartbeat interval for members of a consumer-protocol group", 1},
    ConfigOption{"group.consumer.min.heartbeat.interval.ms", kInt, "5000",
                 "The minimum value of the group configuration consumer.heartbeat.interval.ms", 1},
    ConfigOption{"group.consumer.max.heartbeat.interval.ms", kInt, "15000",
                 "The maximum value of the group configuration consumer.heartbeat.interval.ms", 1},
    ConfigOption{"group.consumer.session.timeout.ms", kInt, "45000",
                 "The time without a heartbeat after which a member is removed from a "
                 "consumer-protocol group",
                 1},
    ConfigOption{"group.consumer.min.session.timeout.ms", kInt, "45000",
                 "The minimum value of the group configuration consumer.session.timeout.ms", 1},
    ConfigOption{"group.consumer.max.session.timeout.ms", kInt, "60000",
                 "The maximum value of the group configuration consumer.session.timeout.ms", 1},
    ConfigOption{"group.consumer.migration.policy", kString, "bidirectional",
                 "Whether a group with members may change its protocol: disabled, upgrade (from "
                 "classic to consumer), downgrade or bidirectional"},
    ConfigOption{"group.consumer.max.size", kInt, "2147483647",
                 "The maximum number of members in a consumer-protocol group", 1},
    ConfigOption{"group.streams.assignment.interval.ms", kInt, "1000",
                 "The minimum time between two assignments of a streams group", 0},
    ConfigOption{"group.streams.min.assignment.interval.ms", kInt, "0",
                 "The minimum value of the group configuration streams.assignment.interval.ms", 0},
    ConfigOption{"group.streams.max.assignment.interval.ms", kInt, "15000",
                 "The maximum value of the group configuration streams.assignment.interval.ms", 0},
    ConfigOption{"group.streams.heartbeat.interval.ms", kInt, "5000",
                 "The heartbeat interval for members of a streams group", 1},
    ConfigOption{"group.streams.min.heartbeat.interval.ms", kInt, "5000",
                 "The minimum value of the group configuration streams.heartbeat.interval.ms", 1},
    ConfigOption{"group.streams.max.heartbeat.interval.ms", kInt, "15000",
                 "The maximum value of the group configuration streams.heartbeat.interval.ms", 1},
    ConfigOption{
        "group.streams.session.timeout.ms", kInt, "45000",
        "The time without a heartbeat after which a member is removed from a streams group", 1},
    ConfigOption{"group.streams.min.session.timeout.ms", kInt, "45000",
                 "The minimum value of the group configuration streams.session.timeout.ms", 1},
    ConfigOption{"group.streams.max.session.timeout.ms", kInt, "60000",
                 "The maximum value of the group configuration streams.session.timeout.ms", 1},
    ConfigOption{"group.streams.initial.rebalance.delay.ms", kInt, "3000",
                 "How long an empty streams group waits for more members before it assigns tasks",
                 0},
    ConfigOption{"group.streams.num.standby.replicas", kInt, "0",
                 "The number of standby tasks for each stateful task of a streams group", 0},
    ConfigOption{"group.streams.max.standby.replicas", kInt, "2",
                 "The maximum value of the group configuration streams.num.standby.replicas", 0},
    ConfigOption{"group.streams.rack.aware.assignment.tags", kList, "",
                 "The client tags across whose values standby tasks are spread"},
    ConfigOption{"group.streams.max.size", kInt, "2147483647",
                 "The maximum number of members in a streams group", 1},
    ConfigOption{"offset.metadata.max.bytes", kInt, "4096",
                 "The maximum size of the metadata that a client commits with an offset", 0},
    ConfigOption{"offsets.retention.minutes", kInt, "10080",
                 "How long the offsets of a group without members are kept", 1},
    ConfigOption{"offsets.retention.check.interval.ms", kLong, "600000",
                 "How often the coordinator checks for expired offsets", 1},
    ConfigOption{"offsets.commit.timeout.ms", kInt, "5000",
                 "How long an offset commit waits to be replicated", 1},
    ConfigOption{"offsets.topic.num.partitions", kInt, "50",
                 "The number of partitions with which __consumer_offsets is created", 1},
    ConfigOption{"offsets.topic.replication.factor", kInt, nullptr,
                 "The replication factor of __consumer_offsets; default: the default replication "
                 "factor of topics",
                 1, 32767},
    // Transactions.
    ConfigOption{"transaction.max.timeout.ms", kInt, "900000",
                 "The maximum transaction timeout that a producer may request", 1},
    ConfigOption{"transactional.id.expiration.ms", kLong, "604800000",
                 "How long an unused transactional ID is kept", 1},
    ConfigOption{"transaction.remove.expired.transaction.cleanup.interval.ms", kInt, "3600000",
                 "How often the coordinator checks for expired transactional IDs", 1},
    ConfigOption{
        "transaction.abort.timed.out.transaction.cleanup.interval.ms", kInt, "10000",
        "The delay before the coordinator tries again to abort a transaction that has timed out",
        1},
    ConfigOption{"add.partitions.to.txn.retry.backoff.max.ms", kInt, "100",
                 "How long a request waits for the producer's previous transaction to complete", 0},
    ConfigOption{"garam.transactional.ids.max", kInt, "100000",
                 "The maximum number of transactional IDs per partition of __transaction_state", 1},
    ConfigOption{"garam.transaction.partitions.max", kInt, "10000",
                 "The maximum number of partitions in one transaction", 1},
    // Fewer than the producers that a partition remembers: none with an open one is forgotten.
    ConfigOption{"garam.partition.transactions.open.max", kInt, "50000",
                 "The maximum number of open transactions per partition", 1, 90'000},
    ConfigOption{"garam.partition.transactions.aborted.max", kInt, "1000000",
                 "The maximum number of aborted transactions whose records a partition holds; each "
                 "uses 32 bytes of memory",
                 1},
    ConfigOption{"transaction.state.log.num.partitions", kInt, "50",
                 "The number of partitions with which __transaction_state is created", 1},
    ConfigOption{"transaction.state.log.replication.factor", kInt, nullptr,
                 "The replication factor of __transaction_state; default: the default replication "
                 "factor of topics",
                 1, 32767},
    ConfigOption{
        "transaction.state.log.min.isr", kInt, nullptr,
        "min.insync.replicas of __transaction_state; default: the same as for other topics", 1},
    ConfigOption{"transaction.state.log.segment.bytes", kInt, "104857600",
                 "segment.bytes of __transaction_state", 1},
    // Requests, connections, memory.
    ConfigOption{"socket.request.max.bytes", kInt, "104857600", "The maximum size of a request", 1},
    ConfigOption{"fetch.max.bytes", kInt, "57671680", "The maximum size of a fetch response", 1024},
    ConfigOption{"max.incremental.fetch.session.cache.slots", kInt, "1000",
                 "The maximum number of fetch sessions", 0},
    ConfigOption{"max.request.partition.size.limit", kInt, "2000",
                 "The maximum number of partitions in a DescribeTopicPartitions response", 1},
    ConfigOption{"connections.max.idle.ms", kLong, "600000",
                 "The time after which an idle connection is closed; -1: never", -1},
    ConfigOption{"max.connections", kInt, "2147483647",
                 "The maximum number of connections; further ones wait until one closes. With the "
                 "prefix listener.name.NAME. it limits one listener",
                 0},
    ConfigOption{"max.connections.per.ip", kInt, "2147483647",
                 "The maximum number of connections from one address; further ones are closed", 0},
    ConfigOption{"max.connections.per.ip.overrides", kList, nullptr,
                 "Overrides of max.connections.per.ip, as address:count"},
    ConfigOption{"max.connection.creation.rate", kInt, "2147483647",
                 "The maximum number of new connections per second; further ones wait. With the "
                 "prefix listener.name.NAME. it limits one listener",
                 1},
    ConfigOption{"socket.listen.backlog.size", kInt, "4096",
                 "The maximum number of connections that wait to be accepted. With Kafka's default "
                 "of 50, a burst of connections delays other clients by a second",
                 1},
    ConfigOption{"socket.send.buffer.bytes", kInt, "-1",
                 "SO_SNDBUF of client connections; -1: the kernel sizes the buffer", -1},
    ConfigOption{"socket.receive.buffer.bytes", kInt, "-1",
                 "SO_RCVBUF of client connections; -1: the kernel sizes the buffer", -1},
    ConfigOption{"quota.window.num", kInt, "11",
                 "The number of samples over which quota rates are measured", 1, 3600},
    ConfigOption{"quota.window.size.seconds", kInt, "1", "The duration of each quota sample", 1,
                 3600},
    ConfigOption{"queued.max.request.bytes", kLong, "-1",
                 "The memory limit for requests; -1: a share of garam.memory.budget.bytes", -1},
    ConfigOption{"garam.memory.budget.bytes", kLong, "0",
                 "The memory limit for requests, recent log entries, caches and queues; 0: a "
                 "quarter of the machine's or container's memory, at most 1 GiB",
                 0},
    ConfigOption{"garam.shards", kInt, nullptr,
                 "The number of event loops; default: one for every 4 cores, rounded up", 1, 256},
    // Between brokers.
    ConfigOption{"garam.heartbeat.ms", kInt, "100",
                 "The interval between heartbeats to another node", 10, 60000},
    ConfigOption{"garam.suspect.ms", kInt, "400",
                 "The time without a heartbeat after which a node is suspected to be down; grows "
                 "up to 1200 while heartbeats arrive late",
                 20, 600000},
    ConfigOption{"garam.election.ms", kInt, "400",
                 "The time without contact with the leader after which a follower starts an "
                 "election, plus a random delay of up to 200 ms",
                 20, 600000},
    ConfigOption{"garam.degraded.ms", kInt, "2000",
                 "How long a node's disk may hang, or its network may partly fail, before it gives "
                 "up its leaderships; 0: never, for any node of the cluster",
                 0, 600000},
    ConfigOption{"garam.voter.dead.max.ms", kLong, "300000",
                 "How long a metadata voter may be down before another broker, if one is "
                 "available, replaces it",
                 1000},
    ConfigOption{"garam.shutdown.max.ms", kInt, "4000",
                 "The maximum time for transferring leadership during a graceful shutdown; the "
                 "rest of the shutdown takes at most four more seconds",
                 0, 600000},
    ConfigOption{"garam.shutdown.wait.ms", kLong, "0",
                 "How long a broker keeps serving after SIGTERM, until it can stop without making "
                 "a partition unwritable; 0: it does not wait; -1: no limit",
                 -1},
    ConfigOption{"garam.scrub.mb.per.second", kInt, "4",
                 "The rate at which logs are read to detect corruption, in MiB/s across all "
                 "partitions; 0: disabled",
                 0, 100000},
    ConfigOption{"log.cleaner.enable", kBoolean, "true", "Whether log compaction runs"},
    ConfigOption{"log.cleaner.threads", kInt, "1",
                 "The number of partitions that are compacted concurrently", 1, kCleanerThreadsMax},
    ConfigOption{"log.cleaner.dedupe.buffer.size", kLong, "134217728",
                 "The total memory for the key maps of running compactions", 1048576},
    ConfigOption{"log.cleaner.io.max.bytes.per.second", kDouble, "1.7976931348623157E308",
                 "The maximum combined read and write rate of compaction", 1},
    ConfigOption{"log.cleaner.backoff.ms", kLong, "15000",
                 "How long the log cleaner sleeps when no log needs compaction", 0},
    ConfigOption{"garam.log.level", kString, "info", "The log level: debug, info, warn or error", 0,
                 kUnlimited, "debug, info, warn, error"},
    // What would be a guard, and is not here.
    ConfigOption{"create.topic.policy.class.name", kClass, nullptr,
                 "Not enforced, and logs a warning: Garam does not run Java classes"},
    ConfigOption{"alter.config.policy.class.name", kClass, nullptr,
                 "Not enforced, and logs a warning: Garam does not run Java classes"},
    ConfigOption{"client.quota.callback.class", kClass, nullptr,
                 "Not enforced, and logs a warning: Garam does not run Java classes"},
    ConfigOption{"cordoned.log.dirs", kList, "",
                 "Not enforced, and logs a warning: there is only one data directory"},
};

}  // namespace

std::span<const ConfigOption> BrokerOptions() {
  static const auto* const all = [] {
    auto* const options =
        new std::vector<ConfigOption>(kBrokerOptions.begin(), kBrokerOptions.end());
    for (const std::span<const ConfigOption> more :
         {ShareOptions(), SecurityOptions(), PeerSecurityOptions(), TieringOptions()}) {
      options->insert(options->end(), more.begin(), more.end());
    }
    return options;
  }();
  return *all;
}

}  // namespace garam
