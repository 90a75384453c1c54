#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <set>

#include "client/rdkafka/partitioner.h"
#include "client/rdkafka/settings.h"
#include "client/rdkafka/warning_text.h"

namespace garam::rdkafka {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

std::string Value(Role role, const client::Properties& properties, const std::string& native) {
  const absl::StatusOr<Translation> translation = Translate(role, properties);
  if (!translation.ok()) return std::string(translation.status().message());
  const auto found = translation->native.find(native);
  return found == translation->native.end() ? "-" : found->second;
}

TEST(Translate, NamesSettingsAsLibrdkafkaDoes) {
  EXPECT_EQ(Value(Role::kProducer, {{"linger.ms", " 7 "}}, "linger.ms"), "7");
  EXPECT_EQ(Value(Role::kProducer, {{"buffer.memory", "65536"}}, "queue.buffering.max.kbytes"),
            "64");
  EXPECT_EQ(Value(Role::kConsumer, {{"fetch.max.wait.ms", "9"}}, "fetch.wait.max.ms"), "9");
  EXPECT_EQ(Value(Role::kConsumer, {{"auto.offset.reset", "none"}}, "auto.offset.reset"), "error");
  EXPECT_EQ(Value(Role::kConsumer, {{"receive.buffer.bytes", "-1"}}, "socket.receive.buffer.bytes"),
            "0");
  EXPECT_EQ(Value(Role::kProducer, {{"compression.type", "gzip"}, {"compression.gzip.level", "3"}},
                  "compression.level"),
            "3");
}

TEST(Translate, HasTheDefaultsOfKafka) {
  EXPECT_EQ(Value(Role::kConsumer, {}, "isolation.level"), "read_uncommitted");
  EXPECT_EQ(Value(Role::kProducer, {}, "batch.size"), "16384");
  EXPECT_EQ(Value(Role::kProducer, {}, "enable.idempotence"), "true");
  for (const client::Properties& without : {client::Properties{{"acks", "1"}},
                                            {{"retries", "0"}},
                                            {{"max.in.flight.requests.per.connection", "6"}},
                                            {{"enable.idempotence", "false"}}}) {
    EXPECT_EQ(Value(Role::kProducer, without, "enable.idempotence"), "false");
  }
}

TEST(Translate, KnowsKafkasAssignors) {
  const auto strategy = [](const std::string& names) {
    return Value(Role::kConsumer, {{"partition.assignment.strategy", names}},
                 "partition.assignment.strategy");
  };
  const std::string package = "org.apache.kafka.clients.consumer.";
  EXPECT_EQ(strategy(package + "RoundRobinAssignor, " + package + "RangeAssignor"),
            "roundrobin,range");
  EXPECT_EQ(strategy(package + "CooperativeStickyAssignor"), "cooperative-sticky");
  EXPECT_EQ(strategy(package + "RangeAssignor," + package + "CooperativeStickyAssignor"), "range");
  EXPECT_EQ(strategy(package + "StickyAssignor," + package + "CooperativeStickyAssignor"),
            "cooperative-sticky");
  EXPECT_EQ(strategy(package + "RangeAssignor," + package + "StickyAssignor," + package +
                     "RoundRobinAssignor"),
            "range,roundrobin");
  EXPECT_THAT(strategy("com.example.Mine"),
              HasSubstr("Invalid value com.example.Mine for configuration partition.assignment"));
}

TEST(Translate, EndsDeliveriesWithTheirTransaction) {
  const auto delivery = [](client::Properties properties) {
    properties["transactional.id"] = "t";
    return Value(Role::kProducer, properties, "delivery.timeout.ms");
  };
  EXPECT_EQ(delivery({}), "60000");
  EXPECT_EQ(delivery({{"transaction.timeout.ms", "9000"}}), "9000");
  EXPECT_EQ(delivery({{"delivery.timeout.ms", "5000"}}), "5000");
}

TEST(Translate, MovesValuesThatKafkaAcceptsIntoLibrdkafkasRange) {
  const auto consumer = [](const std::string& key, const std::string& value) {
    return Value(Role::kConsumer, {{key, value}}, key);
  };
  EXPECT_EQ(consumer("max.poll.interval.ms", "2147483647"), "86400000");
  EXPECT_EQ(consumer("connections.max.idle.ms", "-1"), "0");
  EXPECT_EQ(consumer("fetch.min.bytes", "0"), "1");
  EXPECT_EQ(consumer("auto.commit.interval.ms", "0"), "10") << "0 would never commit";
  EXPECT_EQ(consumer("fetch.min.bytes", "010"), "10") << "librdkafka would read it as octal";
  // librdkafka rejects what Kafka rejects.
  EXPECT_EQ(consumer("fetch.min.bytes", "-1"), "-1");
  EXPECT_EQ(consumer("fetch.min.bytes", "many"), "many");
  EXPECT_EQ(Value(Role::kProducer, {{"compression.type", "zstd"}, {"compression.zstd.level", "-7"}},
                  "compression.level"),
            "1");
}

TEST(Translate, ReconcilesSettingsThatDependOnEachOther) {
  EXPECT_EQ(Value(Role::kConsumer, {{"session.timeout.ms", "600000"}}, "max.poll.interval.ms"),
            "600000");
  EXPECT_EQ(Value(Role::kConsumer, {{"fetch.max.bytes", "5000"}}, "message.max.bytes"), "5000");
  EXPECT_EQ(Value(Role::kConsumer, {{"reconnect.backoff.ms", "5000"}}, "reconnect.backoff.max.ms"),
            "5000");
  EXPECT_EQ(Value(Role::kConsumer, {{"reconnect.backoff.max.ms", "7"}}, "reconnect.backoff.ms"),
            "7");
  EXPECT_EQ(Value(Role::kProducer, {{"linger.ms", "200000"}}, "delivery.timeout.ms"), "230000");
  EXPECT_EQ(Value(Role::kProducer, {{"buffer.memory", "2048"}}, "message.max.bytes"), "2048");
  EXPECT_EQ(Value(Role::kProducer, {{"acks", " all "}}, "enable.idempotence"), "true");
  const client::Properties transactional = {
      {"transactional.id", "t"}, {"linger.ms", "90000"}, {"request.timeout.ms", "90000"}};
  EXPECT_EQ(Value(Role::kProducer, transactional, "socket.timeout.ms"), "60000");
  EXPECT_EQ(Value(Role::kProducer, transactional, "linger.ms"), "30000");
}

TEST(Translate, ReadsTheDurationOfAnOffsetReset) {
  const auto translation = Translate(Role::kConsumer, {{"auto.offset.reset", "by_duration:PT1H"}});
  ASSERT_TRUE(translation.ok()) << translation.status();
  EXPECT_EQ(translation->consumer.reset, ConsumerSettings::Reset::kByDuration);
  EXPECT_EQ(translation->consumer.reset_duration, std::chrono::hours(1));
  for (const std::string value : {"by_duration:", "by_duration:1h", "by_duration:-PT1H"}) {
    EXPECT_THAT(Value(Role::kConsumer, {{"auto.offset.reset", value}}, ""),
                HasSubstr("Invalid value " + value + " for configuration auto.offset.reset"));
  }
}

TEST(Translate, WarnsAboutUnknownProperties) {
  const auto warnings = [](const client::Properties& properties) {
    return Translate(Role::kConsumer, properties)->warnings;
  };
  EXPECT_THAT(warnings({{"sasl.jaas.config", "x"}, {"max.poll.records", "1"}}), IsEmpty());
  EXPECT_THAT(warnings({{"gruop.id", "x"}, {"linger.ms", "1"}}),
              ElementsAre(HasSubstr("'[gruop.id, linger.ms]'")));
  EXPECT_THAT(warnings({{"group.protocol", "CONSUMER"}}), ElementsAre(HasSubstr("classic")));
}

// librdkafka's error codes: -195 is TRANSPORT, -193 RESOLVE, and -187 ALL_BROKERS_DOWN.
TEST(Warnings, UseTheWordsOfKafkasClients) {
  const std::string refused = "Connect to ipv4#127.0.0.1:1 failed: Connection refused";
  const std::string unavailable = " could not be established. Node may not be available.";
  EXPECT_EQ(WarningText(-195, "127.0.0.1:1/bootstrap: " + refused),
            "Connection to node -1 (127.0.0.1:1)" + unavailable);
  EXPECT_EQ(WarningText(-195, "[::1]:1/3: " + refused),
            "Connection to node 3 ([::1]:1)" + unavailable);
  EXPECT_EQ(WarningText(-195, "sasl_ssl://a:1/3: " + refused),
            "Connection to node 3 (a:1)" + unavailable);
  EXPECT_THAT(WarningText(-193, "kafka:9092/1: Failed to resolve 'kafka:9092': unknown"),
              HasSubstr("node kafka:9092 (id: 1)"));
  EXPECT_EQ(WarningText(3, "Subscribed topic not available: a"),
            "Subscribed topic not available: a");
}

TEST(Warnings, OmitRedundantErrors) {
  EXPECT_EQ(WarningText(-187, "1/1 brokers are down"), "");
  EXPECT_EQ(WarningText(-195, "GroupCoordinator: a:1: Connect to ipv4#1.1.1.1:1 failed"), "");
  EXPECT_EQ(WarningText(-195, "a:1/2: Disconnected (after 8063ms in state UP)"), "");
}

const auto kAllLead = [](int32_t) { return true; };

TEST(Partitioner, SwitchesPartitionsAfterEachBatch) {
  Partitioner partitioner({.batch_bytes = 100}, 1);
  std::map<int32_t, int> records;
  int switches = 0;
  for (int32_t i = 0, last = -1; i < 1000; ++i) {
    const int32_t partition = partitioner.Choose(10, 3, kAllLead);
    if (partition != last) ++switches;
    last = partition;
    ++records[partition];
  }
  EXPECT_EQ(records.size(), 3u);
  EXPECT_GE(switches, 30);
  EXPECT_LE(switches, 100);
  for (const auto& [partition, count] : records) EXPECT_EQ(count % 10, 0) << partition;
}

TEST(Partitioner, LeavesOutPartitionsWithoutALeader) {
  Partitioner partitioner({.batch_bytes = 1}, 1);
  std::set<int32_t> chosen;
  for (int i = 0; i < 100; ++i) {
    chosen.insert(partitioner.Choose(10, 3, [](int32_t partition) { return partition != 1; }));
  }
  EXPECT_THAT(chosen, ElementsAre(0, 2));
  const int32_t any = partitioner.Choose(10, 3, [](int32_t) { return false; });
  EXPECT_TRUE(any >= 0 && any < 3);
}

TEST(Partitioner, FollowsKafkasProperties) {
  const auto round = Partitioner::Read(
      {{"partitioner.class", "org.apache.kafka.clients.producer.RoundRobinPartitioner"}});
  ASSERT_TRUE(round.ok());
  Partitioner partitioner(*round, 1);
  EXPECT_FALSE(partitioner.NeedsKeyOf(true));
  std::vector<int32_t> chosen;
  for (int i = 0; i < 5; ++i) chosen.push_back(partitioner.Choose(10, 3, kAllLead));
  EXPECT_THAT(chosen, ElementsAre(0, 1, 2, 0, 1));

  EXPECT_TRUE(Partitioner(*Partitioner::Read({}), 1).NeedsKeyOf(true));
  EXPECT_FALSE(Partitioner(*Partitioner::Read({}), 1).NeedsKeyOf(false));
  EXPECT_FALSE(
      Partitioner(*Partitioner::Read({{"partitioner.ignore.keys", "true"}}), 1).NeedsKeyOf(true));
  const auto ignores_keys = [](const std::string& name) {
    return Partitioner::Read({{"partitioner.class", "org.apache.kafka.clients.producer." + name}})
        .value()
        .ignores_keys;
  };
  EXPECT_TRUE(ignores_keys("UniformStickyPartitioner "));
  EXPECT_FALSE(ignores_keys("internals.DefaultPartitioner"));
  EXPECT_THAT(std::string(Partitioner::Read({{"partitioner.class", "a.B"}}).status().message()),
              HasSubstr("Class a.B could not be found"));
}

}  // namespace
}  // namespace garam::rdkafka
