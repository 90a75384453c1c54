#include "cli/dead_letters/original_reader.h"

#include <fmt/format.h>

#include <utility>

#include "cli/dead_letters/letters.h"
#include "common/status.h"

namespace garam::dead_letters {
namespace {

constexpr size_t kRememberedTopicsMax = 1'000;
constexpr int64_t kReadAheadBytes = 64 << 10;

}  // namespace

absl::StatusOr<browse::Topic>& OriginalReader::TopicNamed(const std::string& name) {
  if (const auto found = topics_.find(name); found != topics_.end()) return found->second;
  if (topics_.size() == kRememberedTopicsMax) topics_.clear();
  ++reads_;
  absl::StatusOr<browse::Topic>& topic = topics_[name];
  topic = FindTopicOnce(client_, name);
  if (topic.ok()) topic->limits = limits_;
  return topic;
}

absl::StatusOr<std::optional<browse::Record>> OriginalReader::Find(const browse::Topic& topic,
                                                                   int32_t partition,
                                                                   int64_t offset) {
  std::optional<browse::Record> found;
  if (partition >= topic.partitions || offset == INT64_MAX) return found;
  const client::TopicPartition key{topic.name, partition};
  const int64_t bytes_max = cache_.FollowsLastLookup(key, offset) ? kReadAheadBytes : 1;
  if (const auto* const cached = cache_.Find(key, offset)) return *cached;
  if (unavailable_.contains(key)) return unavailable_.at(key);
  RETURN_IF_ERROR(CheckLeader(topic, partition));
  ++reads_;
  int64_t next = offset;
  const auto keep = [&](const browse::Record& record) {
    if (record.offset == offset) found = record;
    cache_.AddGap(key, next, record.offset);
    cache_.Add(key, record);
    next = record.offset + 1;
    return true;
  };
  const auto fetch = [&] {
    auto result = browse::ReadBatches(client_, topic, partition, offset, bytes_max, keep);
    if (kafka::IsRetriable(client::CodeOf(result.status()))) unavailable_[key] = result.status();
    return result;
  };
  ASSIGN_OR_RETURN(int64_t end, fetch());
  if (end == offset) {
    RETURN_IF_ERROR(CheckMajority(client_, {key}));
    // The partition may have regained its majority since the first read.
    ASSIGN_OR_RETURN(end, fetch());
  }
  cache_.AddGap(key, next, end == offset ? INT64_MAX : end);
  return found;
}

absl::StatusOr<browse::Record> OriginalReader::Read(const Failure& failure) {
  if (!failure.NamesRecord()) {
    return absl::NotFoundError("the letter's headers do not name the original record");
  }
  absl::StatusOr<browse::Topic>& topic = TopicNamed(failure.topic);
  RETURN_IF_ERROR(topic.status());
  auto found = Find(*topic, *failure.partition, *failure.offset);
  // Brokers log each denial, so the topic is not read again.
  if (client::CodeOf(found.status()) == kafka::ErrorCode::kTopicAuthorizationFailed) {
    topic = found.status();
  }
  RETURN_IF_ERROR(found.status());
  topics_read_.insert(failure.topic);
  std::optional<browse::Record>& record = *found;
  if (record && record->marker == browse::Marker::kNone) return *std::move(record);
  return absl::NotFoundError(fmt::format("{}-{} has no record at offset {} any more", failure.topic,
                                         *failure.partition, *failure.offset));
}

}  // namespace garam::dead_letters
