#include "client/rdkafka/start_offsets.h"

#include <algorithm>

#include "client/core/current_reads.h"
#include "client/requests/offsets.h"
#include "proto/kafka/metadata.h"

namespace garam::rdkafka {
namespace {

// A leader that does not respond delays the other partitions. After this time, librdkafka's own
// look-up is not slower.
constexpr client::milliseconds kGivenEndTimeout{500};

bool IsMissing(const client::TopicPartition& partition, const kafka::MetadataResponse& metadata) {
  return std::ranges::any_of(metadata.topics, [&](const auto& topic) {
    if (topic.name != partition.topic) return false;
    if (topic.error_code == kafka::ErrorCode::kUnknownTopicOrPartition) return true;
    return topic.error_code == kafka::ErrorCode::kNone &&
           partition.partition >= std::ssize(topic.partitions);
  });
}

// The partitions that do not exist. `metadata` may be stale, so an absence needs a confirmation.
std::set<client::TopicPartition> FindMissing(client::Client& client,
                                             const StartOffsets::Offsets& given,
                                             const std::vector<std::string>& topics,
                                             const kafka::MetadataResponse& metadata) {
  const auto is_missing = [&](const auto& each) { return IsMissing(each.first, metadata); };
  if (std::ranges::none_of(given, is_missing)) return {};
  const absl::StatusOr<kafka::MetadataResponse> current = client::CurrentMetadata(client, topics);
  if (!current.ok()) return {};
  std::set<client::TopicPartition> missing;
  for (const auto& [partition, offset] : given) {
    if (IsMissing(partition, *current)) missing.insert(partition);
  }
  return missing;
}

}  // namespace

bool StartOffsets::AreNeeded() const {
  using Reset = ConsumerSettings::Reset;
  if (settings_.reset == Reset::kNone) return false;
  return settings_.commits || settings_.reset == Reset::kByDuration || !new_topics_.empty();
}

StartOffsets::Offsets StartOffsets::Find(const Offsets& committed) {
  using Reset = ConsumerSettings::Reset;
  if (settings_.reset == Reset::kNone) return {};
  if (settings_.reset == Reset::kByDuration) return FindByDuration(committed);
  Partitions from_beginning;
  Partitions from_end;
  for (const auto& [partition, offset] : committed) {
    if (offset >= 0) continue;
    const bool reads_all =
        settings_.reset == Reset::kEarliest || new_topics_.contains(partition.topic);
    (reads_all ? from_beginning : from_end).push_back(partition);
  }
  // A later rebalance must not read the topic from its beginning again.
  for (const auto& [partition, offset] : committed) new_topics_.erase(partition.topic);
  Offsets offsets = List(from_beginning, client::kEarliest);
  for (const auto& partition : from_beginning) offsets.emplace(partition, client::kEarliest);
  offsets.merge(List(from_end, client::kLatest));
  return offsets;
}

StartOffsets::Offsets StartOffsets::FindGiven(const Offsets& given) {
  std::vector<std::string> topics;
  Offsets exact;
  for (const auto& [partition, offset] : given) {
    if (topics.empty() || topics.back() != partition.topic) topics.push_back(partition.topic);
    if (offset >= 0) exact[partition] = offset;
  }
  Offsets offsets = Find(exact);  // It resets those that are out of range.
  const MonoTime begin = clock_.Mono();
  const absl::StatusOr<kafka::MetadataResponse> metadata = client_.Metadata(&topics);
  if (!metadata.ok()) return offsets;
  const auto elapsed = std::chrono::ceil<client::milliseconds>(clock_.Mono() - begin);
  const std::set<client::TopicPartition> missing = FindMissing(client_, given, topics, *metadata);
  std::map<int64_t, Partitions> by_time;
  for (const auto& [partition, offset] : given) {
    if (offset >= 0) continue;
    if (missing.contains(partition)) {
      offsets[partition] = client::kEarliest;  // All of its records will be new.
    } else {
      by_time[offset].push_back(partition);
    }
  }
  // On a slow network, the look-up takes about twice as long as the metadata.
  const client::ScopedApiTimeout timeout(client_, kGivenEndTimeout + 2 * elapsed);
  for (const auto& [time, partitions] : by_time) offsets.merge(List(partitions, time));
  return offsets;
}

bool StartOffsets::IsTooOld(const client::Record& record) {
  if (start_times_ms_.empty()) return false;
  const auto start = start_times_ms_.find({std::string(record.topic), record.partition});
  if (start == start_times_ms_.end()) return false;
  if (record.timestamp_ms < start->second) return true;
  start_times_ms_.erase(start);
  return false;
}

StartOffsets::Offsets StartOffsets::List(const Partitions& partitions, int64_t time) {
  Offsets offsets;
  if (partitions.empty()) return offsets;
  for (const auto& [partition, offset] :
       client::ListOffsets(client_, partitions, time, settings_.isolation)) {
    if (offset.ok()) offsets[partition] = *offset;
  }
  return offsets;
}

StartOffsets::Offsets StartOffsets::FindByDuration(const Offsets& committed) {
  Partitions partitions;
  for (const auto& [partition, offset] : committed) partitions.push_back(partition);
  // The ends come first, so that a record that is written meanwhile is not skipped.
  const Offsets ends = List(partitions, client::kLatest);
  std::erase_if(partitions, [&](const auto& partition) { return !ends.contains(partition); });
  const Offsets beginnings = List(partitions, client::kEarliest);
  // Negative times have other meanings in ListOffsets.
  const int64_t time_ms = std::max<int64_t>(0, clock_.WallMs() - settings_.reset_duration.count());
  const Offsets at_time = List(partitions, time_ms);
  Offsets offsets;
  for (const auto& [partition, offset] : committed) {
    start_times_ms_.erase(partition);
    const bool is_out_of_range = beginnings.contains(partition) &&
                                 (offset < beginnings.at(partition) || offset > ends.at(partition));
    if (offset >= 0 && !is_out_of_range) continue;
    if (const auto found = at_time.find(partition); found != at_time.end()) {
      offsets[partition] = found->second >= 0 ? found->second : ends.at(partition);
    } else {
      offsets[partition] = client::kEarliest;
      start_times_ms_[partition] = time_ms;
    }
  }
  return offsets;
}

}  // namespace garam::rdkafka
