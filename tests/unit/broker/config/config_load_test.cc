// What LoadBrokerConfig makes of keys that are not about addresses.
#include "common/testing/status_matchers.h"
#include "tests/unit/broker/config/config_fixture.h"

namespace garam {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Pair;

class ConfigLoadTest : public ConfigFixture {
 protected:
  std::vector<std::string> Warnings(const std::string& file) {
    sources_.file_bytes = file;
    const absl::StatusOr<LoadedConfig> loaded = Load();
    EXPECT_THAT(loaded, IsOk());
    return loaded.ok() ? loaded->warnings : std::vector<std::string>();
  }
};

TEST_F(ConfigLoadTest, WithoutConfigurationItIsAClusterOfOneInTheWorkingDirectory) {
  const BrokerConfig config = Config("");
  EXPECT_EQ(config.node_id, NodeId(1));
  EXPECT_EQ(config.data_dir, "garam-data");
  EXPECT_TRUE(config.voters.empty());
  EXPECT_EQ(config.num_partitions, 1);
  EXPECT_EQ(config.default_replication_factor, std::nullopt);
  EXPECT_TRUE(config.auto_create_topics);
  EXPECT_TRUE(config.delete_topic_enable);
  EXPECT_EQ(config.shards, 1u);
  EXPECT_EQ(config.replica_lag_time_max, Millis(30000));
  EXPECT_EQ(config.memory_budget_bytes, int64_t{1} << 30);
  EXPECT_TRUE(config.topic_defaults.empty());
}

TEST_F(ConfigLoadTest, TypedFieldsTakeTheirKeys) {
  const BrokerConfig config = Config(
      "default.replication.factor=2\nauto.create.topics.enable=false\ndelete.topic.enable=FALSE\n"
      "connections.max.idle.ms=1000\nqueued.max.request.bytes=5000\ngaram.heartbeat.ms=50\n"
      "garam.suspect.ms=200\ngaram.election.ms=300\ngaram.memory.budget.bytes=77\n"
      "broker.rack=eu\nreplica.lag.time.max.ms=9\ngaram.log.level=debug\n");
  EXPECT_EQ(config.default_replication_factor, 2);
  EXPECT_FALSE(config.auto_create_topics);
  EXPECT_FALSE(config.delete_topic_enable);
  EXPECT_EQ(config.connections_max_idle, Millis(1000));
  EXPECT_EQ(config.queued_max_request_bytes, 5000);
  EXPECT_EQ(config.heartbeat, Millis(50));
  EXPECT_EQ(config.suspect, Millis(200));
  EXPECT_EQ(config.election, Millis(300));
  EXPECT_EQ(config.memory_budget_bytes, 77);
  EXPECT_EQ(config.rack, "eu");
  EXPECT_EQ(config.replica_lag_time_max, Millis(9));
  EXPECT_EQ(config.log_level, LogLevel::kDebug);
}

TEST_F(ConfigLoadTest, ATimeWithoutEndIsForever) {
  EXPECT_EQ(Config("connections.max.idle.ms=-1").connections_max_idle, kForever);
  EXPECT_EQ(Config("connections.max.idle.ms=9223372036854775807").connections_max_idle, kForever);
  EXPECT_EQ(Config("replica.lag.time.max.ms=9223372036854775807").replica_lag_time_max, kForever);
  EXPECT_EQ(Config("offsets.retention.minutes=2147483647").groups.limits.offsets_retention,
            kForever);
}

TEST_F(ConfigLoadTest, TheOlderNameOfTheNodesIdIsUnderstood) {
  EXPECT_EQ(Config("broker.id=5").node_id, NodeId(5));
  EXPECT_EQ(Config("broker.id=5\nnode.id=5").node_id, NodeId(5));
  EXPECT_THAT(Refusal("broker.id=5\nnode.id=6"), HasSubstr("same as node.id"));
  EXPECT_THAT(Refusal("broker.id=-1"), HasSubstr("set node.id"));
}

TEST_F(ConfigLoadTest, AnUnknownRoleIsRefused) {
  EXPECT_THAT(Refusal("process.roles=king"), HasSubstr("broker, controller"));
}

TEST_F(ConfigLoadTest, TheFirstDataFolderIsUsedAndTheOthersAreNoted) {
  EXPECT_EQ(Config("log.dir=a").data_dir, "a");
  EXPECT_EQ(Config("log.dir=a\nlog.dirs=b").data_dir, "b");
  EXPECT_EQ(Config("log.dirs=b, c").data_dir, "b");
  EXPECT_THAT(Load()->notes, ElementsAre(HasSubstr("only one directory, b")));
}

TEST_F(ConfigLoadTest, BrokerKeysBecomeDefaultsOfTopics) {
  EXPECT_THAT(
      Config("log.flush.interval.messages=10000\nmessage.max.bytes=5\nmin.insync.replicas=2")
          .topic_defaults,
      ElementsAre(Pair("flush.messages", "10000"), Pair("max.message.bytes", "5"),
                  Pair("min.insync.replicas", "2")));
}

TEST_F(ConfigLoadTest, FinerUnitsOfRetentionWinOverCoarserOnes) {
  EXPECT_EQ(Config("log.retention.hours=2").topic_defaults.at("retention.ms"), "7200000");
  EXPECT_EQ(
      Config("log.retention.hours=2\nlog.retention.minutes=3").topic_defaults.at("retention.ms"),
      "180000");
  EXPECT_EQ(Config("log.retention.hours=2\nlog.retention.ms=4").topic_defaults.at("retention.ms"),
            "4");
  EXPECT_EQ(Config("log.retention.hours=-1").topic_defaults.at("retention.ms"), "-1");
  EXPECT_EQ(Config("log.roll.hours=1").topic_defaults.at("segment.ms"), "3600000");
  EXPECT_EQ(Config("log.roll.jitter.hours=0").topic_defaults.at("segment.jitter.ms"), "0");
  EXPECT_EQ(Config("log.retention.check.interval.ms=7").retention_check_every, Millis(7));
  EXPECT_THAT(Refusal("log.retention.hours=0"), HasSubstr("log.retention.hours"));
}

TEST_F(ConfigLoadTest, ReplicasAreSelectedByRackOrNotAtAll) {
  const std::string package = "replica.selector.class=org.apache.kafka.common.replica.";
  EXPECT_FALSE(Config("").rack_aware_reads);
  EXPECT_TRUE(Config(package + "RackAwareReplicaSelector").rack_aware_reads);
  EXPECT_THAT(Load()->notes, IsEmpty());
  EXPECT_FALSE(Config(package + "LeaderSelector").rack_aware_reads);
  EXPECT_THAT(Load()->notes, IsEmpty());
  EXPECT_FALSE(Config("replica.selector.class=org.example.Nearest").rack_aware_reads);
  EXPECT_THAT(Load()->notes, ElementsAre(HasSubstr("org.example.Nearest is not available")));
}

TEST_F(ConfigLoadTest, AnAuthorizerIsNotSilentlyIgnored) {
  EXPECT_THAT(Refusal("authorizer.class.name=org.example.Strict"),
              HasSubstr("Garam does not run Java classes"));
  EXPECT_EQ(Config("authorizer.class.name=").node_id, NodeId(1));
}

TEST_F(ConfigLoadTest, AGuardThatIsNotInForceIsAWarning) {
  for (const std::string key :
       {"create.topic.policy.class.name", "alter.config.policy.class.name",
        "client.quota.callback.class", "cordoned.log.dirs", "security.inter.broker.protocol"}) {
    EXPECT_THAT(Warnings(key + "=SSL"),
                ElementsAre(HasSubstr("line 1: " + key + ": this setting is not enforced")));
  }
  EXPECT_THAT(Warnings("security.inter.broker.protocol=plaintext\ncordoned.log.dirs="), IsEmpty());
}

TEST_F(ConfigLoadTest, TheLimitsOfAListenerAreKeptForTheGateway) {
  const std::string file = "listener.name.PlainText.max.connections=5";
  EXPECT_THAT(Config(file).given,
              ElementsAre(Pair("listener.name.plaintext.max.connections", "5")));
  EXPECT_THAT(Warnings(file), IsEmpty());
  EXPECT_THAT(Warnings("listener.name.outside.max.connection.creation.rate=5"),
              ElementsAre(HasSubstr("no client listener has that name")));
}

TEST_F(ConfigLoadTest, AnInvalidValueOfAKeyThatAReleaseIgnoredIsAWarning) {
  for (const std::string file :
       {"max.connection.creation.rate=0", "transaction.state.log.replication.factor=-1",
        "listener.name.plaintext.max.connections=many", "max.connections.per.ip.overrides=a"}) {
    EXPECT_THAT(Config(file).given, IsEmpty()) << file;
    EXPECT_THAT(Warnings(file), ElementsAre(HasSubstr("this value is ignored"))) << file;
  }
  EXPECT_EQ(Config("transactional.id.expiration.ms=2592000000").transactions.limits.id_expiration,
            std::chrono::days(30));
}

TEST_F(ConfigLoadTest, StreamsTimesThatContradictEachOtherAreWarnings) {
  const std::string brief = "group.streams.session.timeout.ms=10000";
  EXPECT_EQ(Config(brief).groups.limits.streams.session_timeout, Millis(10'000));
  EXPECT_THAT(Warnings(brief), ElementsAre(HasSubstr("group.streams.min.session.timeout.ms")));
  const std::string below_heartbeat = "group.streams.session.timeout.ms=1000";
  EXPECT_EQ(Config(below_heartbeat).groups.limits.streams.session_timeout, Millis(45'000));
  EXPECT_THAT(Config(below_heartbeat).given, IsEmpty());
  EXPECT_THAT(Warnings(below_heartbeat), ElementsAre(HasSubstr("the defaults of both are used")));
}

TEST_F(ConfigLoadTest, TimingsThatCannotWorkAreRefused) {
  EXPECT_THAT(Refusal("garam.heartbeat.ms=300"), HasSubstr("at least twice garam.heartbeat.ms"));
}

TEST_F(ConfigLoadTest, ConsumerGroupsStayWithinTheirBounds) {
  const ConsumerGroupLimits limits =
      Config("group.consumer.heartbeat.interval.ms=6000\ngroup.consumer.assignors=range")
          .groups.limits.consumers;
  EXPECT_EQ(limits.heartbeat_interval, Millis(6000));
  EXPECT_EQ(limits.session_timeout, Millis(45'000));
  EXPECT_THAT(limits.assignors, ElementsAre("range"));
  EXPECT_THAT(Refusal("group.consumer.session.timeout.ms=6000"),
              HasSubstr("group.consumer.min.session.timeout.ms"));
  EXPECT_THAT(Refusal("group.consumer.min.session.timeout.ms=1\n"
                      "group.consumer.session.timeout.ms=5000"),
              HasSubstr("below group.consumer.session.timeout.ms"));
  EXPECT_TRUE(limits.upgrades && limits.downgrades);
  EXPECT_FALSE(
      Config("group.consumer.migration.policy=UPGRADE").groups.limits.consumers.downgrades);
  EXPECT_FALSE(Config("group.consumer.migration.policy=Disabled").groups.limits.consumers.upgrades);
  EXPECT_THAT(Refusal("group.consumer.migration.policy=maybe"), HasSubstr("bidirectional"));
  EXPECT_THAT(Refusal("group.consumer.assignors=best"), HasSubstr("uniform"));
  EXPECT_THAT(Refusal("group.consumer.assignors=,"), HasSubstr("at least one"));
}

TEST_F(ConfigLoadTest, ShardsAreOneUpToFourCores) {
  for (const auto& [cores, shards] : {std::pair{1, 1}, {4, 1}, {5, 2}, {8, 2}, {16, 4}}) {
    sources_.machine.cores = cores;
    EXPECT_EQ(Config("").shards, static_cast<size_t>(shards)) << cores;
  }
}

TEST_F(ConfigLoadTest, TheMemoryBudgetIsAQuarterOfTheMachineWithinBounds) {
  sources_.machine.memory_bytes = int64_t{1} << 30;
  EXPECT_EQ(Config("").memory_budget_bytes, int64_t{256} << 20);
  EXPECT_EQ(Config("").cleaner.dedupe_bytes, int64_t{128} << 20);
  sources_.machine.memory_bytes = int64_t{256} << 20;
  EXPECT_EQ(Config("").memory_budget_bytes, int64_t{64} << 20);
  EXPECT_EQ(Config("").cleaner.dedupe_bytes, int64_t{32} << 20);
  EXPECT_EQ(Config("log.cleaner.dedupe.buffer.size=99999999").cleaner.dedupe_bytes, 99'999'999);
  sources_.machine.memory_bytes = 0;
  EXPECT_EQ(Config("").memory_budget_bytes, int64_t{64} << 20);
}

}  // namespace
}  // namespace garam
