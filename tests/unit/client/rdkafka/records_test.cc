#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "client/rdkafka/settings.h"
#include "client/rdkafka/warning_text.h"

namespace garam::rdkafka {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

std::string Value(const client::Properties& properties, const std::string& native) {
  const absl::StatusOr<Translation> translation = Translate(properties);
  if (!translation.ok()) return std::string(translation.status().message());
  const auto found = translation->native.find(native);
  return found == translation->native.end() ? "-" : found->second;
}

TEST(Translate, NamesSettingsAsLibrdkafkaDoes) {
  EXPECT_EQ(Value({{"fetch.max.wait.ms", "9"}}, "fetch.wait.max.ms"), "9");
  EXPECT_EQ(Value({{"auto.offset.reset", "none"}}, "auto.offset.reset"), "error");
  EXPECT_EQ(Value({{"receive.buffer.bytes", "-1"}}, "socket.receive.buffer.bytes"), "0");
}

TEST(Translate, HasTheDefaultsOfKafka) {
  EXPECT_EQ(Value({}, "isolation.level"), "read_uncommitted");
}

TEST(Translate, KnowsKafkasAssignors) {
  const auto strategy = [](const std::string& names) {
    return Value({{"partition.assignment.strategy", names}}, "partition.assignment.strategy");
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

TEST(Translate, MovesValuesThatKafkaAcceptsIntoLibrdkafkasRange) {
  const auto consumer = [](const std::string& key, const std::string& value) {
    return Value({{key, value}}, key);
  };
  EXPECT_EQ(consumer("max.poll.interval.ms", "2147483647"), "86400000");
  EXPECT_EQ(consumer("connections.max.idle.ms", "-1"), "0");
  EXPECT_EQ(consumer("fetch.min.bytes", "0"), "1");
  EXPECT_EQ(consumer("auto.commit.interval.ms", "0"), "10") << "0 would never commit";
  EXPECT_EQ(consumer("fetch.min.bytes", "010"), "10") << "librdkafka would read it as octal";
  // librdkafka rejects what Kafka rejects.
  EXPECT_EQ(consumer("fetch.min.bytes", "-1"), "-1");
  EXPECT_EQ(consumer("fetch.min.bytes", "many"), "many");
}

TEST(Translate, ReconcilesSettingsThatDependOnEachOther) {
  EXPECT_EQ(Value({{"session.timeout.ms", "600000"}}, "max.poll.interval.ms"), "600000");
  EXPECT_EQ(Value({{"fetch.max.bytes", "5000"}}, "message.max.bytes"), "5000");
  EXPECT_EQ(Value({{"reconnect.backoff.ms", "5000"}}, "reconnect.backoff.max.ms"), "5000");
  EXPECT_EQ(Value({{"reconnect.backoff.max.ms", "7"}}, "reconnect.backoff.ms"), "7");
}

TEST(Translate, ReadsTheDurationOfAnOffsetReset) {
  const auto translation = Translate({{"auto.offset.reset", "by_duration:PT1H"}});
  ASSERT_TRUE(translation.ok()) << translation.status();
  EXPECT_EQ(translation->consumer.reset, ConsumerSettings::Reset::kByDuration);
  EXPECT_EQ(translation->consumer.reset_duration, std::chrono::hours(1));
  for (const std::string value : {"by_duration:", "by_duration:1h", "by_duration:-PT1H"}) {
    EXPECT_THAT(Value({{"auto.offset.reset", value}}, ""),
                HasSubstr("Invalid value " + value + " for configuration auto.offset.reset"));
  }
}

TEST(Translate, WarnsAboutUnknownProperties) {
  const auto warnings = [](const client::Properties& properties) {
    return Translate(properties)->warnings;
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

}  // namespace
}  // namespace garam::rdkafka
