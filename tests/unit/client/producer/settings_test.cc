#include "client/producer/settings.h"

#include <gmock/gmock.h>

#include "tests/unit/client/core/fake_network.h"

namespace garam::producer {
namespace {

using testing::HasSubstr;

absl::StatusOr<Settings> ReadWithBroker(client::Properties properties) {
  client::FakeNetwork network(1);
  properties["bootstrap.servers"] = "b1:9092";
  return ReadSettings(properties, "t", network);
}

Settings SettingsWith(const client::Properties& properties) {
  return ReadWithBroker(properties).value();
}

std::string SettingsError(const client::Properties& properties) {
  return std::string(ReadWithBroker(properties).status().message());
}

TEST(ProducerSettingsTest, HaveTheDefaultsOfKafka) {
  const Settings settings = SettingsWith({});
  EXPECT_EQ(settings.batch_bytes, 16'384U);
  EXPECT_EQ(settings.buffer_bytes, 33'554'432U);
  EXPECT_EQ(settings.request_bytes_max, 1'048'576U);
  EXPECT_EQ(settings.in_flight_max, 5U);
  EXPECT_EQ(settings.linger, Millis(5));
  EXPECT_EQ(settings.delivery_timeout, Millis(120'000));
  EXPECT_EQ(settings.acks, -1);
  EXPECT_TRUE(settings.is_idempotent);
}

TEST(ProducerSettingsTest, OtherSettingsRuleOutIdempotence) {
  for (client::Properties without : {client::Properties{{"acks", "1"}},
                                     {{"retries", "0"}},
                                     {{"max.in.flight.requests.per.connection", "6"}}}) {
    EXPECT_FALSE(SettingsWith(without).is_idempotent);
    without["transactional.id"] = "a";
    EXPECT_THAT(SettingsError(without), HasSubstr("configuration transactional.id"));
    without["enable.idempotence"] = "true";
    EXPECT_THAT(SettingsError(without), HasSubstr("configuration enable.idempotence"));
  }
  EXPECT_FALSE(SettingsWith({{"enable.idempotence", "FALSE"}}).is_idempotent);
  EXPECT_TRUE(SettingsWith({{"acks", " ALL "}}).is_idempotent);
}

TEST(ProducerSettingsTest, TimesFitEachOther) {
  EXPECT_EQ(SettingsWith({{"linger.ms", "200000"}}).delivery_timeout, Millis(230'000));
  EXPECT_EQ(SettingsWith({{"linger.ms", "0.5"}}).linger, Millis(1));
  EXPECT_EQ(SettingsWith({{"delivery.timeout.ms", "0"}}).delivery_timeout, kForever);
  EXPECT_EQ(SettingsWith({{"reconnect.backoff.ms", "5000"}}).reconnect.After(9), Millis(5000));
  const Settings transactional = SettingsWith({{"transactional.id", "a"}, {"linger.ms", "90000"}});
  EXPECT_EQ(transactional.delivery_timeout, Millis(60'000));
  EXPECT_EQ(transactional.linger, Millis(30'000));
}

TEST(ProducerSettingsTest, TheDeliveryTimeoutLeavesTimeForARetry) {
  const auto request_ms = [](const client::Properties& properties) {
    return SettingsWith(properties).client.request_timeout.count();
  };
  EXPECT_EQ(request_ms({{"delivery.timeout.ms", "900"}}), 450);
  EXPECT_EQ(request_ms({{"delivery.timeout.ms", "900"}, {"retries", "0"}}), 900);
  EXPECT_EQ(request_ms({{"request.timeout.ms", "200000"}}), 200'000);
  client::Properties both = {{"delivery.timeout.ms", "900"}, {"request.timeout.ms", "800"}};
  EXPECT_EQ(request_ms(both), 450);
  both["acks"] = "1";
  EXPECT_EQ(request_ms(both), 800) << "An earlier retry could duplicate records";
  both.erase("request.timeout.ms");
  EXPECT_EQ(request_ms(both), 450);
}

TEST(ProducerSettingsTest, TextAfterANumberCausesAWarning) {
  const Settings settings =
      SettingsWith({{"linger.ms", "10 # wait"}, {"retries", "3;"}, {"acks", "1 # leader"}});
  EXPECT_EQ(settings.linger, Millis(10));
  EXPECT_EQ(settings.retries, 3);
  EXPECT_EQ(settings.acks, 1);
  ASSERT_EQ(settings.warnings.size(), 3U);
  EXPECT_EQ(settings.warnings[0],
            "The value '3;' of configuration retries is not an integer. Using 3.");
}

TEST(ProducerSettingsTest, ValuesThatAreNotIntegersKeepTheirReleasedMeaning) {
  const Settings settings = SettingsWith({{"buffer.memory", "32m"}});
  EXPECT_EQ(settings.buffer_bytes, 32'768U);
  EXPECT_THAT(settings.warnings, testing::ElementsAre(HasSubstr("Using 32768.")));
  EXPECT_EQ(SettingsWith({{"buffer.memory", "0x100"}}).buffer_bytes, 262'144U);
  EXPECT_EQ(SettingsWith({{"retries", "010"}}).retries, 10);
  EXPECT_EQ(SettingsWith({{"retries", "1.5"}}).retries, 1);
  EXPECT_EQ(SettingsWith({{"linger.ms", "1e2"}}).linger, Millis(100));
  EXPECT_EQ(SettingsWith({{"max.request.size", "2000 # bytes"}}).request_bytes_max, 2000U);
  EXPECT_THAT(SettingsError({{"max.request.size", "1m"}}), HasSubstr("Not an integer"));
  EXPECT_THAT(SettingsError({{"transaction.timeout.ms", "60s"}}), HasSubstr("Not an integer"));
}

TEST(ProducerSettingsTest, OtherValuesOfReleasedCommandsApply) {
  const Settings settings = SettingsWith(
      {{"metadata.max.age.ms", "-1"}, {"buffer.memory", "-1"}, {"receive.buffer.bytes", "8192"}});
  EXPECT_EQ(settings.metadata_age_max, kForever);
  EXPECT_EQ(settings.buffer_bytes, 1024U);
  EXPECT_EQ(settings.socket_buffers.receive, 8192);
}

TEST(ProducerSettingsTest, LosingIdempotenceToManyRequestsInFlightCausesAWarning) {
  client::Properties properties = {{"max.in.flight.requests.per.connection", "6"}};
  EXPECT_THAT(SettingsWith(properties).warnings,
              testing::ElementsAre(HasSubstr("Idempotence is off")));
  properties["enable.idempotence"] = "false";
  EXPECT_THAT(SettingsWith(properties).warnings, testing::IsEmpty());
}

TEST(ProducerSettingsTest, InvalidValuesAreErrors) {
  for (const auto& [key, value] : client::Properties{{"acks", "2"},
                                                     {"batch.size", "-1"},
                                                     {"compression.type", "zip"},
                                                     {"enable.idempotence", "yes"},
                                                     {"linger.ms", "nan"},
                                                     {"partitioner.class", "a.B"},
                                                     {"retries", ""}}) {
    EXPECT_THAT(SettingsError({{key, value}}),
                HasSubstr(fmt::format("Invalid value {} for configuration {}: ", value, key)));
  }
}

TEST(ProducerSettingsTest, NameThePartitionerAndTheCompressionLevel) {
  const auto partitioning = [](const std::string& name) {
    return SettingsWith({{"partitioner.class", "org.apache.kafka.clients.producer." + name}})
        .partitioning;
  };
  EXPECT_EQ(partitioning("RoundRobinPartitioner"), Partitioning::kRoundRobin);
  EXPECT_EQ(partitioning("UniformStickyPartitioner "), Partitioning::kIgnoringKeys);
  EXPECT_EQ(partitioning("internals.DefaultPartitioner"), Partitioning::kByKey);
  EXPECT_EQ(SettingsWith({{"partitioner.ignore.keys", "true"}}).partitioning,
            Partitioning::kIgnoringKeys);
  EXPECT_EQ(
      SettingsWith({{"compression.type", "zstd"}, {"compression.zstd.level", "-7"}}).compression,
      (Packing{Compression::kZstd, -7}));
}

TEST(ProducerSettingsTest, UnknownKeysCauseAWarning) {
  EXPECT_THAT(SettingsWith({{"acks", "1"}, {"ssl.a", ""}, {"partitioner.a", ""}}).warnings,
              testing::IsEmpty());
  EXPECT_THAT(SettingsWith({{"akcs", ""}, {"group.id", ""}}).warnings,
              testing::ElementsAre(HasSubstr("'[akcs, group.id]'")));
}

}  // namespace
}  // namespace garam::producer
