#include "broker/config/topic_config_parse.h"

#include "broker/config/tiered_topic_check.h"
#include "tests/unit/broker/config/config_fixture.h"

namespace garam {
namespace {

using Settings = std::map<std::string, std::string>;

ParsedTopicConfig Parse(const Settings& given, const Settings& defaults = {}) {
  const auto parsed = ParseTopicConfig(given, defaults);
  EXPECT_TRUE(parsed.ok()) << parsed.status();
  return parsed.ok() ? *parsed : ParsedTopicConfig{};
}

std::string Refusal(const Settings& given) {
  const absl::Status status = ParseTopicConfig(given, {}).status();
  EXPECT_TRUE(!status.ok() && ErrcOf(status) == Errc::kInvalidConfig) << status;
  return std::string(status.message());
}

EffectiveConfig Effective(const ParsedTopicConfig& parsed, const std::string& name) {
  for (const EffectiveConfig& config : parsed.effective) {
    if (config.name == name) return config;
  }
  return {};
}

TEST(ConfigTopicTest, WithoutSettingsEverythingIsAsTopicConfigSays) {
  const TopicConfig parsed = Parse({}).config;
  const TopicConfig fallback;
  EXPECT_EQ(parsed.flush_messages, fallback.flush_messages);
  EXPECT_EQ(parsed.flush_ms, fallback.flush_ms);
  EXPECT_EQ(parsed.index_interval_bytes, fallback.index_interval_bytes);
  EXPECT_EQ(parsed.max_message_bytes, fallback.max_message_bytes);
  EXPECT_EQ(parsed.message_timestamp_after_max_ms, fallback.message_timestamp_after_max_ms);
  EXPECT_EQ(parsed.message_timestamp_before_max_ms, fallback.message_timestamp_before_max_ms);
  EXPECT_EQ(parsed.message_timestamp_type, fallback.message_timestamp_type);
  EXPECT_EQ(parsed.min_insync_replicas, fallback.min_insync_replicas);
  EXPECT_EQ(parsed.segment_bytes, fallback.segment_bytes);
  EXPECT_EQ(parsed.segment_ms, fallback.segment_ms);
  EXPECT_EQ(parsed.segment_jitter_ms, fallback.segment_jitter_ms);
  EXPECT_EQ(parsed.cleanup_compact, fallback.cleanup_compact);
  EXPECT_EQ(parsed.unclean_leader_election, fallback.unclean_leader_election);
}

TEST(ConfigTopicTest, ATopicsSettingWinsOverTheBrokersAndThatOverTheDefault) {
  const ParsedTopicConfig parsed =
      Parse({{"flush.messages", "5"}}, {{"flush.messages", "7"}, {"flush.ms", "9"}});
  EXPECT_EQ(parsed.config.flush_messages, 5);
  EXPECT_EQ(parsed.config.flush_ms, 9);
  EXPECT_EQ(Effective(parsed, "flush.messages").source, ConfigSource::kTopic);
  EXPECT_EQ(Effective(parsed, "flush.ms").source, ConfigSource::kStaticBroker);
  EXPECT_EQ(Effective(parsed, "flush.ms").value, "9");
  EXPECT_EQ(Effective(parsed, "segment.ms").source, ConfigSource::kDefault);
  EXPECT_EQ(Effective(parsed, "segment.ms").value, "604800000");
}

TEST(ConfigTopicTest, EveryKindOfValueIsTakenOver) {
  const TopicConfig config = Parse({{"cleanup.policy", "delete, compact"},
                                    {"message.timestamp.type", "LogAppendTime"},
                                    {"unclean.leader.election.enable", "true"},
                                    {"segment.bytes", " 1048576 "},
                                    {"min.insync.replicas", "2"}})
                                 .config;
  EXPECT_TRUE(config.cleanup_compact);
  EXPECT_EQ(config.message_timestamp_type, TimestampType::kLogAppendTime);
  EXPECT_TRUE(config.unclean_leader_election);
  EXPECT_EQ(config.segment_bytes, 1048576);
  EXPECT_EQ(config.min_insync_replicas, 2);
}

TEST(ConfigTopicTest, AnUnknownKeyIsNamedWithItsNearest) {
  EXPECT_EQ(Refusal({{"retention.mss", "1"}}),
            "Unknown topic config name: retention.mss, did you mean retention.ms?");
}

TEST(ConfigTopicTest, ValuesOutOfRangeOrTypeAreRefusedInKafkasWords) {
  EXPECT_EQ(Refusal({{"segment.bytes", "1"}}),
            "Invalid value 1 for configuration segment.bytes: Value must be at least 1048576");
  EXPECT_EQ(Refusal({{"flush.ms", "soon"}}),
            "Invalid value soon for configuration flush.ms: Not a number of type LONG");
  EXPECT_EQ(Refusal({{"min.insync.replicas", "3000000000"}}),
            "Invalid value 3000000000 for configuration min.insync.replicas: Not a number of type "
            "INT");
  EXPECT_EQ(Refusal({{"cleanup.policy", "burn"}}),
            "Invalid value burn for configuration cleanup.policy: String must be one of: compact, "
            "delete");
  EXPECT_EQ(Refusal({{"min.cleanable.dirty.ratio", "1.5"}}),
            "Invalid value 1.5 for configuration min.cleanable.dirty.ratio: Value must be no more "
            "than 1");
  EXPECT_EQ(Refusal({{"preallocate", "maybe"}}),
            "Invalid value maybe for configuration preallocate: Expected value to be either true "
            "or false");
}

TEST(ConfigTopicTest, ATieredTopicFollowsKafkasRules) {
  const auto check = [](Settings given, bool is_enabled = true) {
    given.emplace("remote.storage.enable", "true");
    return std::string(CheckTieredTopic(Parse(given).config, {.enabled = is_enabled}).message());
  };
  using ::testing::StartsWith;
  EXPECT_EQ(check({{"local.retention.ms", "20"}}), "");
  EXPECT_EQ(check({{"remote.storage.enable", "false"}, {"local.retention.ms", "-1"}}, false), "");
  EXPECT_THAT(check({}, false), StartsWith("Tiered Storage functionality is disabled"));
  EXPECT_THAT(check({{"cleanup.policy", "compact,delete"}}),
              StartsWith("Remote log storage only supports topics with cleanup.policy=delete"));
  EXPECT_EQ(check({{"retention.ms", "10"}, {"local.retention.ms", "20"}}),
            "Invalid value 20 for configuration local.retention.ms: Value must not be more than "
            "retention.ms property value: 10");
  EXPECT_EQ(check({{"retention.bytes", "10"}, {"local.retention.bytes", "-1"}}),
            "Invalid value -1 for configuration local.retention.bytes: Value must not be -1 as "
            "retention.bytes value is set as 10.");
  EXPECT_THAT(check({{"local.retention.ms", "20"}, {"remote.copy.lag.ms", "21"}}),
              StartsWith("Invalid value 21 for configuration remote.copy.lag.ms"));
  EXPECT_THAT(check({{"remote.log.copy.disable", "true"}, {"local.retention.bytes", "5"}}),
              StartsWith("When `remote.log.copy.disable` is set to true, the `local.retention.b"));
  EXPECT_EQ(check({{"remote.log.copy.disable", "true"}}), "");
}

TEST(ConfigTopicTest, CompressionIsOfTheTopicOrTheProducer) {
  EXPECT_EQ(Parse({{"compression.type", "producer"}}).config.compression, std::nullopt);
  EXPECT_EQ(Parse({{"compression.type", "uncompressed"}}).config.compression, Compression::kNone);
  const TopicConfig config =
      Parse({{"compression.type", "zstd"}, {"compression.zstd.level", "-7"}}).config;
  EXPECT_EQ(config.compression, Compression::kZstd);
  EXPECT_EQ(config.zstd_level, -7);
  EXPECT_EQ(Refusal({{"compression.gzip.level", "-2"}}),
            "Invalid value -2 for configuration compression.gzip.level: Value must be at least -1");
  EXPECT_EQ(Parse({{"compression.gzip.level", "0"}}).config.gzip_level, 0);
  EXPECT_EQ(Parse({{"compression.gzip.level", "-1"}}).config.gzip_level, -1);
}

// Of another build, or from before a key had its range.
TEST(ConfigTopicTest, AStoredSettingThatIsNotTakenLeavesTheOthersInForce) {
  const TopicConfig config = StoredTopicConfig(
      {{"retention.ms", "7"}, {"of.tomorrow", "x"}, {"compression.type", "brotli"}}, {});
  EXPECT_EQ(config.retention_ms, 7);
  EXPECT_EQ(config.compression, std::nullopt);
}

TEST(ConfigTopicTest, NumbersMayBeWrittenAsForJava) {
  for (const char* good : {"+10", " 10 ", "010", "\t10\n"}) {
    EXPECT_EQ(Parse({{"retention.ms", good}}).config.retention_ms, 10) << good;
  }
  for (const char* bad : {"", "+", "+-1", "10L", "0x10", "1e3", "1_0", "9223372036854775808"}) {
    EXPECT_THAT(Refusal({{"retention.ms", bad}}), ::testing::HasSubstr("Not a number of type LONG"))
        << bad;
  }
  for (const char* good : {"0.5", "+0.5", ".5", "5e-1", "0.5f", "0.5D"}) {
    EXPECT_EQ(Parse({{"min.cleanable.dirty.ratio", good}}).config.min_cleanable_dirty_ratio, 0.5)
        << good;
  }
  for (const char* bad : {"", "f", "0,5", "1e", "inf", "nan", "NaN"}) {
    EXPECT_THAT(Refusal({{"min.cleanable.dirty.ratio", bad}}),
                ::testing::HasSubstr("Not a number of type DOUBLE"))
        << bad;
  }
  EXPECT_THAT(Refusal({{"min.cleanable.dirty.ratio", "Infinity"}}),
              ::testing::HasSubstr("no more than 1"));
  EXPECT_THAT(Refusal({{"message.timestamp.type", "createtime"}}),
              ::testing::HasSubstr("String must be one of"));
}

TEST(ConfigTopicTest, ThrottledReplicasAreAllOrSome) {
  const TopicConfig some = Parse({{"leader.replication.throttled.replicas", "0:1, 2:3"}}).config;
  EXPECT_TRUE(some.leader_throttled.Has(2, NodeId(3)));
  EXPECT_FALSE(some.leader_throttled.Has(2, NodeId(1)));
  EXPECT_FALSE(some.follower_throttled.Has(2, NodeId(3)));
  const TopicConfig all = Parse({{"follower.replication.throttled.replicas", "*"}}).config;
  EXPECT_TRUE(all.follower_throttled.Has(7, NodeId(7)));
  for (const char* bad : {"0", "x", "0:*", "0:1:2", "*,0:1", "-1:0", "0:-1"}) {
    EXPECT_THAT(Refusal({{"leader.replication.throttled.replicas", bad}}),
                ::testing::HasSubstr("must be the literal '*' or a list of replicas"))
        << bad;
  }
}

TEST(ConfigTopicTest, KafkasUsualTopicSettingsAreAccepted) {
  Parse({{"retention.ms", "-1"},
         {"retention.bytes", "1000"},
         {"delete.retention.ms", "1"},
         {"min.cleanable.dirty.ratio", "0.01"},
         {"max.compaction.lag.ms", "1"},
         {"preallocate", "true"},
         {"file.delete.delay.ms", "0"}});
}

}  // namespace
}  // namespace garam
