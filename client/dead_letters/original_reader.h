// Reads the records at the offsets that letters name. It keeps a batch that two letters have named,
// because the next letters tend to name its other records.
//
// Threads:   one.
// Ownership: the client must outlive the reader. Use it only for letters that are older than it.
// Errors:    those of client::Client.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "client/browse/reader.h"
#include "client/core/client.h"
#include "client/dead_letters/conventions.h"
#include "client/dead_letters/record_cache.h"

namespace garam::dead_letters {

class OriginalReader {
 public:
  OriginalReader(client::Client& client, browse::RecordLimits limits)
      : client_(client), limits_(limits) {}

  // The record, whatever the state of its transaction. kNotFound if `failure` names none or it does
  // not exist, but a retriable error if a read-only replica merely lacks it.
  absl::StatusOr<browse::Record> Read(const Failure& failure);

  // The timestamp of the first record that is left of the leader epoch of `record`.
  absl::StatusOr<int64_t> EpochStartMs(const std::string& topic, const browse::Record& record);

  // The later timestamp of the two records around the last recovery or unclean election before
  // `record`, or -1 if there are none.
  absl::StatusOr<int64_t> TruncationMs(const std::string& topic, const browse::Record& record);

  const std::set<std::string>& topics_read() const { return topics_read_; }
  // The number of lookups that needed a request.
  size_t reads() const { return reads_; }

 private:
  static constexpr size_t kCacheBytesMax = 32 << 20;

  absl::StatusOr<browse::Topic>& TopicNamed(const std::string& name);
  absl::StatusOr<std::optional<browse::Record>> Find(const browse::Topic& topic, int32_t partition,
                                                     int64_t offset);

  client::Client& client_;
  const browse::RecordLimits limits_;
  RecordCache cache_{kCacheBytesMax};
  std::map<std::string, absl::StatusOr<browse::Topic>> topics_;
  // Not read again, because each attempt would wait for the client's timeout.
  std::map<client::TopicPartition, absl::Status> unavailable_;
  std::set<std::pair<client::TopicPartition, int64_t>> fetched_batches_;  // By base offset.
  std::map<std::pair<client::TopicPartition, int32_t>, int64_t> epoch_starts_ms_;
  std::map<std::pair<client::TopicPartition, int32_t>, int64_t> truncations_ms_;
  std::set<std::string> topics_read_;
  size_t reads_ = 0;
};

}  // namespace garam::dead_letters
