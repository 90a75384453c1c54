#include "client/dead_letters/transaction_use.h"

#include <algorithm>
#include <string>
#include <vector>

#include "client/browse/reader.h"
#include "client/dead_letters/letters.h"
#include "client/requests/configs.h"
#include "client/requests/offsets.h"
#include "common/status.h"

namespace garam::dead_letters {
namespace {

constexpr int64_t kTransactionSampleBytes = 256 << 10;

// Returns false if the user may not read the topic's configuration.
absl::StatusOr<bool> IsKnownAsCompacted(client::Client& client, const std::string& topic) {
  const auto configs = client::DescribeConfigs(client, {.name = topic});
  if (client::CodeOf(configs.status()) == kafka::ErrorCode::kTopicAuthorizationFailed) return false;
  RETURN_IF_ERROR(configs.status());
  return std::ranges::any_of(*configs, [](const client::Config& each) {
    return each.name == "cleanup.policy" && each.value.value_or("").contains("compact");
  });
}

absl::StatusOr<bool> LacksRecordAt(client::Client& client, const client::TopicPartition& partition,
                                   int64_t offset) {
  ASSIGN_OR_RETURN(const browse::Topic topic, FindTopicOnce(client, partition.topic));
  bool lacks = true;
  const auto visit = [&lacks](const browse::Record& record) {
    lacks = record.marker != browse::Marker::kNone;
    return false;
  };
  const browse::Range range{partition.partition, offset, offset + 1};
  RETURN_IF_ERROR(browse::ReadRange(client, topic, range, kTransactionSampleBytes, visit).status());
  return lacks;
}

}  // namespace

absl::StatusOr<TransactionUse::Sample> TransactionUse::ReadSample(
    const client::TopicPartition& partition) {
  constexpr int64_t kLastOffsets = 100;
  Sample sample;
  const absl::StatusOr<browse::Topic> topic = FindTopicOnce(client_, partition.topic);
  if (absl::IsNotFound(topic.status())) return sample;
  RETURN_IF_ERROR(topic.status());
  if (partition.partition >= topic->partitions) return sample;
  const client::OffsetsAt ends = client::ListOffsets(client_, {partition}, client::kLatest);
  ASSIGN_OR_RETURN(sample.end, ends.at(partition));
  const auto visit = [&](const browse::Record& record) {
    // A restored marker has no producer, so it is Marker::kOther.
    if (record.transaction != browse::TransactionState::kNone ||
        record.marker != browse::Marker::kNone) {
      sample.has_transactions = true;
    }
    return !sample.has_transactions;
  };
  for (const int64_t from : {int64_t{0}, sample.end - kLastOffsets}) {
    const browse::Range range{partition.partition, from, sample.end};
    RETURN_IF_ERROR(
        browse::ReadRange(client_, *topic, range, kTransactionSampleBytes, visit).status());
  }
  return sample;
}

absl::StatusOr<TransactionUse::Sample> TransactionUse::SampleOf(
    const client::TopicPartition& partition) {
  constexpr size_t kSamplesMax = 10'000;
  if (const auto found = samples_.find(partition); found != samples_.end()) return found->second;
  if (samples_.size() == kSamplesMax) samples_.clear();
  return samples_.emplace(partition, ReadSample(partition)).first->second;
}

absl::StatusOr<bool> TransactionUse::IsSeenIn(const client::TopicPartition& partition) {
  ASSIGN_OR_RETURN(const Sample sample, SampleOf(partition));
  return sample.has_transactions;
}

// A migration or a restore leaves a gap for each aborted record.
absl::StatusOr<bool> TransactionUse::IsUnexplainedGap(const client::TopicPartition& partition,
                                                      int64_t offset) {
  Sample& sample = *samples_.at(partition);
  if (sample.end == INT64_MAX || offset < sample.start || sample.is_compacted.value_or(false))
    return false;
  // Retention may have moved the start since the last call.
  const client::OffsetsAt starts = client::ListOffsets(client_, {partition}, client::kEarliest);
  ASSIGN_OR_RETURN(sample.start, starts.at(partition));
  if (offset < sample.start) return false;
  if (!sample.is_compacted.has_value()) {
    ASSIGN_OR_RETURN(sample.is_compacted, IsKnownAsCompacted(client_, partition.topic));
  }
  if (*sample.is_compacted) return false;
  // The offset may have been past the end when the original was looked up.
  return LacksRecordAt(client_, partition, offset);
}

absl::StatusOr<bool> TransactionUse::MayHaveCovered(const client::TopicPartition& partition,
                                                    int64_t offset) {
  ASSIGN_OR_RETURN(const Sample sample, SampleOf(partition));
  if (sample.has_transactions || offset >= sample.end) return sample.has_transactions;
  if (!cluster_may_have_transactions_.has_value()) {
    // The first transactional producer creates this topic. An ACL can hide whether it exists.
    const std::vector<std::string> names{"__transaction_state"};
    ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata, client_.Metadata(&names));
    cluster_may_have_transactions_ =
        metadata.topics.front().error_code != kafka::ErrorCode::kUnknownTopicOrPartition;
  }
  if (*cluster_may_have_transactions_) return true;
  return IsUnexplainedGap(partition, offset);
}

}  // namespace garam::dead_letters
