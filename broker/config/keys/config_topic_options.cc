// The table of topic settings.
#include <algorithm>
#include <array>
#include <utility>

#include "broker/config/config_registry.h"
#include "common/records/restore.h"

namespace garam {
namespace {

using enum ConfigType;

constexpr char kLongMax[] = "9223372036854775807";

template <auto Member>
void SetInt(TopicConfig& config, std::string_view value) {
  using Field = std::remove_reference_t<decltype(config.*Member)>;
  config.*Member = static_cast<Field>(ConfigInt(value));
}

template <auto Member>
void SetDouble(TopicConfig& config, std::string_view value) {
  config.*Member = ConfigDouble(value);
}

template <auto Member>
void SetBool(TopicConfig& config, std::string_view value) {
  config.*Member = ConfigBool(value);
}

void SetCleanupPolicy(TopicConfig& config, std::string_view value) {
  const std::vector<std::string> policies = ConfigList(value);
  config.cleanup_compact = std::find(policies.begin(), policies.end(), "compact") != policies.end();
  config.cleanup_delete = std::find(policies.begin(), policies.end(), "delete") != policies.end();
}

void SetCompression(TopicConfig& config, std::string_view value) {
  constexpr std::pair<std::string_view, Compression> kCodecs[] = {
      {"uncompressed", Compression::kNone}, {"gzip", Compression::kGzip},
      {"snappy", Compression::kSnappy},     {"lz4", Compression::kLz4},
      {"zstd", Compression::kZstd},
  };
  config.compression = std::nullopt;  // producer
  for (const auto& [name, codec] : kCodecs) {
    if (ConfigTrim(value) == name) config.compression = codec;
  }
}

void SetTimestampType(TopicConfig& config, std::string_view value) {
  config.message_timestamp_type = ConfigTrim(value) == "LogAppendTime"
                                      ? TimestampType::kLogAppendTime
                                      : TimestampType::kCreateTime;
}

void SetRestoreId(TopicConfig& config, std::string_view value) {
  config.restore_id = ConfigTrim(value);
}

template <auto Member>
void SetThrottled(TopicConfig& config, std::string_view value) {
  config.*Member = ParseThrottledReplicas(value).value_or(ThrottledReplicas());
}

constexpr std::array kTopicOptions = {
    TopicOption{{"cleanup.policy", kList, "delete",
                 "delete: retention deletes old records; compact: compaction keeps the latest "
                 "record of each key",
                 0, kUnlimited, "compact, delete"},
                "log.cleanup.policy",
                SetCleanupPolicy},
    // Kafka refuses level 0 (no compression); release 729dd57 accepted and stored it.
    TopicOption{{"compression.gzip.level", kInt, "-1",
                 "The compression level for compression.type=gzip", -1, 9},
                "compression.gzip.level",
                SetInt<&TopicConfig::gzip_level>},
    TopicOption{{"compression.lz4.level", kInt, "9",
                 "The compression level for compression.type=lz4", 1, 17},
                "compression.lz4.level",
                SetInt<&TopicConfig::lz4_level>},
    TopicOption{{"compression.type", kString, "producer",
                 "The codec of stored batches; producer: keep the producer's codec", 0, kUnlimited,
                 "uncompressed, zstd, lz4, snappy, gzip, producer"},
                "compression.type",
                SetCompression},
    TopicOption{{"compression.zstd.level", kInt, "3",
                 "The compression level for compression.type=zstd", -131072, 22},
                "compression.zstd.level",
                SetInt<&TopicConfig::zstd_level>},
    TopicOption{
        {"delete.retention.ms", kLong, "86400000", "How long compaction keeps a tombstone", 0},
        "log.cleaner.delete.retention.ms",
        SetInt<&TopicConfig::delete_retention_ms>},
    TopicOption{{"errors.deadletterqueue.group.enable", kBoolean, "false",
                 "Whether share groups may write their dead letters to this topic"},
                "",
                SetBool<&TopicConfig::accepts_dead_letters>},
    TopicOption{{"file.delete.delay.ms", kLong, "60000",
                 "The delay before the files of deleted segments and topics are removed", 0},
                "log.segment.delete.delay.ms",
                SetInt<&TopicConfig::file_delete_delay_ms>},
    TopicOption{{"flush.messages", kLong, "1",
                 "1: acknowledge records after fsync; above 1: acknowledge them before fsync, and "
                 "call fsync after that many records or after flush.ms",
                 1},
                "log.flush.interval.messages",
                SetInt<&TopicConfig::flush_messages>},
    TopicOption{{"flush.ms", kLong, "1000",
                 "The maximum time between a write and its fsync, if flush.messages is above 1", 0},
                "log.flush.interval.ms",
                SetInt<&TopicConfig::flush_ms>},
    TopicOption{{"follower.replication.throttled.replicas", kList, "",
                 "The replicas that follower.replication.throttled.rate applies to: *, or "
                 "partition:broker,…"},
                "",
                SetThrottled<&TopicConfig::follower_throttled>},
    TopicOption{{kRestoreIdConfig, kString, "",
                 "Set by garam restore and garam migrate. While it is set, the topic rejects "
                 "producers"},
                "",
                SetRestoreId},
    TopicOption{{"index.interval.bytes", kInt, "4096",
                 "The number of log bytes between two index entries", 0},
                "log.index.interval.bytes",
                SetInt<&TopicConfig::index_interval_bytes>},
    TopicOption{{"leader.replication.throttled.replicas", kList, "",
                 "The replicas that leader.replication.throttled.rate applies to: *, or "
                 "partition:broker,…"},
                "",
                SetThrottled<&TopicConfig::leader_throttled>},
    TopicOption{{"local.retention.bytes", kLong, "-2",
                 "The size of a tiered partition's local log above which its oldest uploaded "
                 "segments are deleted "
                 "locally; -2: retention.bytes",
                 -2},
                "log.local.retention.bytes",
                SetInt<&TopicConfig::local_retention_bytes>},
    TopicOption{{"local.retention.ms", kLong, "-2",
                 "How long a tiered topic keeps uploaded records locally; -2: retention.ms", -2},
                "log.local.retention.ms",
                SetInt<&TopicConfig::local_retention_ms>},
    TopicOption{{"max.compaction.lag.ms", kLong, kLongMax,
                 "The maximum time that a record remains ineligible for compaction", 1},
                "log.cleaner.max.compaction.lag.ms",
                SetInt<&TopicConfig::max_compaction_lag_ms>},
    TopicOption{{"max.decompressed.message.bytes", kInt, "2147483639",
                 "The maximum decompressed size of a record in a compressed batch", 1, 2147483639},
                "max.decompressed.message.bytes",
                SetInt<&TopicConfig::max_decompressed_message_bytes>},
    TopicOption{
        {"max.message.bytes", kInt, "1048588", "The maximum size of a batch, after compression", 0},
        "message.max.bytes",
        SetInt<&TopicConfig::max_message_bytes>},
    TopicOption{{"message.timestamp.after.max.ms", kLong, "3600000",
                 "How far a record's timestamp may be ahead of the broker's clock", 0},
                "log.message.timestamp.after.max.ms",
                SetInt<&TopicConfig::message_timestamp_after_max_ms>},
    TopicOption{{"message.timestamp.before.max.ms", kLong, kLongMax,
                 "How far a record's timestamp may be behind the broker's clock", 0},
                "log.message.timestamp.before.max.ms",
                SetInt<&TopicConfig::message_timestamp_before_max_ms>},
    TopicOption{{"message.timestamp.type", kString, "CreateTime",
                 "Whether the producer (CreateTime) or the broker (LogAppendTime) sets a record's "
                 "timestamp",
                 0, kUnlimited, "CreateTime, LogAppendTime"},
                "log.message.timestamp.type",
                SetTimestampType},
    TopicOption{{"min.cleanable.dirty.ratio", kDouble, "0.5",
                 "The fraction of a log that must be uncompacted before compaction runs", 0, 1},
                "log.cleaner.min.cleanable.ratio",
                SetDouble<&TopicConfig::min_cleanable_dirty_ratio>},
    TopicOption{{"min.compaction.lag.ms", kLong, "0",
                 "The minimum time that a record remains uncompacted", 0},
                "log.cleaner.min.compaction.lag.ms",
                SetInt<&TopicConfig::min_compaction_lag_ms>},
    TopicOption{{"min.insync.replicas", kInt, "1",
                 "The minimum number of in-sync replicas that must have a record before a write "
                 "with acks=all is acknowledged",
                 1},
                "min.insync.replicas",
                SetInt<&TopicConfig::min_insync_replicas>},
    TopicOption{{"preallocate", kBoolean, "false",
                 "No effect: files are always preallocated in growing steps"},
                "log.preallocate"},
    TopicOption{
        {"remote.copy.lag.bytes", kLong, "-1",
         "A segment is uploaded once this many bytes follow it, or after remote.copy.lag.ms; -1: "
         "local.retention.bytes",
         -1},
        "log.remote.copy.lag.bytes",
        SetInt<&TopicConfig::remote_copy_lag_bytes>},
    TopicOption{{"remote.copy.lag.ms", kLong, "0",
                 "A segment is uploaded once its latest record has this age, or after "
                 "remote.copy.lag.bytes; -1: local.retention.ms",
                 -1},
                "log.remote.copy.lag.ms",
                SetInt<&TopicConfig::remote_copy_lag_ms>},
    TopicOption{{"remote.log.copy.disable", kBoolean, "false",
                 "Whether a tiered topic stops uploading. Its remote records stay readable"},
                "",
                SetBool<&TopicConfig::remote_copy_disable>},
    TopicOption{
        {"remote.log.delete.on.disable", kBoolean, "false",
         "Must be true to set remote.storage.enable to false, which deletes the remote records"},
        ""},
    TopicOption{{"remote.storage.enable", kBoolean, "false",
                 "Whether sealed segments are uploaded to the object store"},
                "",
                SetBool<&TopicConfig::remote_storage>},
    TopicOption{
        {"retention.bytes", kLong, "-1",
         "The size of a partition above which its oldest segments are deleted; -1: no limit"},
        "log.retention.bytes",
        SetInt<&TopicConfig::retention_bytes>},
    TopicOption{{"retention.ms", kLong, "604800000", "How long records are kept; -1: no limit", -1},
                "log.retention.ms",
                SetInt<&TopicConfig::retention_ms>},
    TopicOption{
        {"segment.bytes", kInt, "1073741824", "The size at which a new segment is rolled", 1048576},
        "log.segment.bytes",
        SetInt<&TopicConfig::segment_bytes>},
    TopicOption{
        {"segment.index.bytes", kInt, "10485760", "No effect: the index is not a separate file", 4},
        "log.index.size.max.bytes"},
    TopicOption{{"segment.jitter.ms", kLong, "0",
                 "The maximum random time that is subtracted from segment.ms", 0},
                "log.roll.jitter.ms",
                SetInt<&TopicConfig::segment_jitter_ms>},
    TopicOption{{"segment.ms", kLong, "604800000", "The age at which a new segment is rolled", 1},
                "log.roll.ms",
                SetInt<&TopicConfig::segment_ms>},
    TopicOption{{"unclean.leader.election.enable", kBoolean, "false",
                 "Whether a replica that may lack records can become the leader while the other "
                 "replicas are down"},
                "unclean.leader.election.enable",
                SetBool<&TopicConfig::unclean_leader_election>},
};

// A coarser key, and which it stands for.
struct CoarseKey {
  std::string_view key;
  std::string_view exact;
};

constexpr std::array kCoarseKeys = {
    CoarseKey{"log.retention.minutes", "log.retention.ms"},
    CoarseKey{"log.retention.hours", "log.retention.ms"},
    CoarseKey{"log.roll.hours", "log.roll.ms"},
    CoarseKey{"log.roll.jitter.hours", "log.roll.jitter.ms"},
};

}  // namespace

std::vector<std::string_view> BrokerKeysOf(const TopicOption& topic) {
  std::vector<std::string_view> keys;
  if (topic.broker_key.empty()) return keys;
  keys.push_back(topic.broker_key);
  for (const CoarseKey& coarse : kCoarseKeys) {
    if (coarse.exact == topic.broker_key) keys.push_back(coarse.key);
  }
  return keys;
}

std::span<const TopicOption> TopicOptions() { return kTopicOptions; }

const TopicOption* FindTopicOption(std::string_view name) {
  for (const TopicOption& topic : kTopicOptions) {
    if (topic.option.name == name) return &topic;
  }
  return nullptr;
}

const TopicOption* FindTopicOptionByBrokerKey(std::string_view broker_key) {
  for (const TopicOption& topic : kTopicOptions) {
    if (!topic.broker_key.empty() && topic.broker_key == broker_key) return &topic;
  }
  return nullptr;
}

}  // namespace garam
