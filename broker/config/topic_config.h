// The settings of one topic that the data path looks at, with Garam's defaults (Kafka's, but for
// flush.messages=1 and flush.ms=1000). Immutable once shared.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>

#include "common/records/record_batch.h"

#include "broker/config/throttled_replicas.h"

namespace garam {

enum class TimestampType { kCreateTime, kLogAppendTime };

struct TopicConfig {
  int64_t file_delete_delay_ms = 60000;
  int64_t flush_messages = 1;
  int64_t flush_ms = 1000;
  int32_t index_interval_bytes = 4096;
  int32_t max_message_bytes = 1048588;
  // Of one record in a compressed batch.
  int32_t max_decompressed_message_bytes = std::numeric_limits<int32_t>::max() - 8;
  // How batches are stored. Nothing: as their producers sent them.
  std::optional<Compression> compression{};
  int32_t gzip_level = -1;
  int32_t lz4_level = 9;
  int32_t zstd_level = 3;
  int64_t message_timestamp_after_max_ms = 3600000;
  int64_t message_timestamp_before_max_ms = std::numeric_limits<int64_t>::max();
  TimestampType message_timestamp_type = TimestampType::kCreateTime;
  int32_t min_insync_replicas = 1;
  int64_t retention_bytes = -1;
  int64_t retention_ms = 604800000;
  int64_t segment_bytes = 1073741824;
  int64_t segment_ms = 604800000;
  int64_t segment_jitter_ms = 0;
  bool cleanup_compact = false;
  bool cleanup_delete = true;
  double min_cleanable_dirty_ratio = 0.5;
  int64_t min_compaction_lag_ms = 0;
  int64_t max_compaction_lag_ms = std::numeric_limits<int64_t>::max();
  int64_t delete_retention_ms = 86400000;
  bool unclean_leader_election = false;
  bool remote_storage = false;
  bool remote_copy_disable = false;
  int64_t local_retention_ms = -2;  // -2: the total retention, as in the next one.
  int64_t local_retention_bytes = -2;
  int64_t remote_copy_lag_ms = 0;  // -1: the local retention, as in the next one.
  int64_t remote_copy_lag_bytes = -1;
  bool accepts_dead_letters = false;       // errors.deadletterqueue.group.enable
  ThrottledReplicas leader_throttled{};    // What these send to others,
  ThrottledReplicas follower_throttled{};  // and what these are sent.
  std::string restore_id{};                // Not empty while the topic is being restored.

  friend bool operator==(const TopicConfig&, const TopicConfig&) = default;
};

}  // namespace garam
