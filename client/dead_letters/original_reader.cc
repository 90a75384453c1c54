#include "client/dead_letters/original_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "client/core/current_reads.h"
#include "client/dead_letters/letters.h"
#include "client/requests/truncation.h"
#include "common/status.h"

namespace garam::dead_letters {
namespace {

constexpr size_t kRememberedTopicsMax = 1'000;
constexpr int64_t kReadAheadBytes = 64 << 10;
constexpr size_t kRememberedBatchesMax = 100'000;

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
  const bool reads_ahead = cache_.FollowsLastLookup(key, offset);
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
  if (fetched_batches_.size() >= kRememberedBatchesMax) fetched_batches_.clear();
  const auto wants_all = [&](int64_t base_offset) {
    return reads_ahead || !fetched_batches_.emplace(key, base_offset).second;
  };
  int64_t end = offset;
  const auto fetch = [&]() -> absl::Status {
    auto result = browse::ReadBatches(client_, topic, partition, offset,
                                      reads_ahead ? kReadAheadBytes : 1, wants_all, keep);
    if (kafka::IsRetriable(client::CodeOf(result.status()))) unavailable_[key] = result.status();
    end = result.value_or(offset);
    return result.status();
  };
  RETURN_IF_ERROR(fetch());
  if (end == offset) RETURN_IF_ERROR(client::ReadFromLeaders(client_, {key}, fetch));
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

absl::StatusOr<int64_t> OriginalReader::EpochStartMs(const std::string& topic,
                                                     const browse::Record& record) {
  const std::pair key(client::TopicPartition{topic, record.partition}, record.leader_epoch);
  if (epoch_starts_ms_.contains(key)) return epoch_starts_ms_[key];
  const absl::StatusOr<browse::Topic>& source = TopicNamed(topic);
  RETURN_IF_ERROR(source.status());
  ++reads_;
  ASSIGN_OR_RETURN(const int64_t start,
                   client::EndOfEpoch(client_, key.first, record.leader_epoch - 1));
  int64_t start_ms = record.timestamp_ms;
  const auto take_first = [&](const browse::Record& first) {
    if (first.leader_epoch == record.leader_epoch) start_ms = first.timestamp_ms;
    return false;
  };
  const browse::Range range{record.partition, std::max<int64_t>(start, 0), record.offset};
  RETURN_IF_ERROR(browse::ReadRange(client_, *source, range, 1, take_first).status());
  epoch_starts_ms_[key] = start_ms;
  return start_ms;
}

absl::StatusOr<int64_t> OriginalReader::TruncationMs(const std::string& topic,
                                                     const browse::Record& record) {
  if (client::OnlyOrdinaryElectionsBetween(0, record.leader_epoch)) return -1;
  const std::pair key(client::TopicPartition{topic, record.partition}, record.leader_epoch);
  if (truncations_ms_.contains(key)) return truncations_ms_[key];
  const absl::StatusOr<browse::Topic>& source = TopicNamed(topic);
  RETURN_IF_ERROR(source.status());
  ++reads_;
  ASSIGN_OR_RETURN(const std::vector<int64_t> truncations,
                   client::FindTruncations(client_, key.first, 0, record.leader_epoch));
  const int64_t end = truncations.empty() ? -1 : truncations.front();
  int64_t latest_ms = -1;
  // Compaction may have removed the record at `end`, so the next one that is left counts.
  const auto take = [&](const browse::Record& each) {
    latest_ms = std::max(latest_ms, each.timestamp_ms);
    return false;
  };
  for (const int64_t offset : {end - 1, end}) {
    if (offset < 0 || offset > record.offset) continue;
    const browse::Range range{record.partition, offset, record.offset + 1};
    RETURN_IF_ERROR(browse::ReadRange(client_, *source, range, kReadAheadBytes, take).status());
  }
  truncations_ms_[key] = latest_ms;
  return latest_ms;
}

}  // namespace garam::dead_letters
