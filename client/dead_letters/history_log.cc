#include "client/dead_letters/history_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include "client/admin/group_offsets.h"
#include "client/admin/topic_changes.h"
#include "client/browse/writer.h"
#include "client/core/current_reads.h"
#include "client/core/hint.h"
#include "client/dead_letters/letters.h"
#include "client/requests/configs.h"
#include "client/requests/offsets.h"
#include "client/requests/topics.h"
#include "common/status.h"

namespace garam::dead_letters {
namespace {

using kafka::ErrorCode;

constexpr client::milliseconds kElectionWait(1000);
constexpr int64_t kHistoryBytesMax = int64_t{128} << 20;
constexpr size_t kEntriesPerWrite = 500;
constexpr size_t kTombstonesMax = 10'000;
// Stale metadata cannot make a topic look deleted whose entries are this old.
constexpr int64_t kObsoleteAfterMs = int64_t{24} * 60 * 60 * 1'000;

absl::Status ExplainDenial(const absl::Status& status) {
  if (client::CodeOf(status) != ErrorCode::kTopicAuthorizationFailed) return status;
  return client::WithHint(
      client::TopicAuthorizationError(kHistoryTopic),
      fmt::format("The topic {} records which letters have been sent. Seeing that needs Read on "
                  "it. Sending also needs Write, and Create until the topic exists.",
                  kHistoryTopic));
}

std::vector<LetterId> LettersMarkedBy(const Batch& batch) {
  std::vector<LetterId> letters = batch.claim.letters;
  letters.insert(letters.end(), batch.duplicates.begin(), batch.duplicates.end());
  return letters;
}

}  // namespace

absl::Status HistoryLog::LookUp() {
  if (topic_) return absl::OkStatus();
  absl::StatusOr<browse::Topic> topic = FindTopicOnce(client_, std::string(kHistoryTopic));
  if (absl::IsNotFound(topic.status())) return absl::OkStatus();
  RETURN_IF_ERROR(ExplainDenial(topic.status()));
  topic_ = *std::move(topic);
  return absl::OkStatus();
}

absl::Status HistoryLog::AwaitElection() {
  RETURN_IF_ERROR(LookUp());
  if (!topic_ || CheckLeader(*topic_, 0).ok()) return absl::OkStatus();
  const client::ScopedApiTimeout timeout(client_,
                                         std::min(kElectionWait, client_.settings().api_timeout));
  if (!client::AwaitLeaders(client_, topic_->name).ok()) return CheckLeader(*topic_, 0);
  topic_.reset();
  return absl::OkStatus();
}

absl::Status HistoryLog::ReadIfAvailable() {
  RETURN_IF_ERROR(LookUp());
  if (!topic_) return absl::OkStatus();
  RETURN_IF_ERROR(CheckLeader(*topic_, 0));
  return Read();
}

absl::Status HistoryLog::Read() {
  RETURN_IF_ERROR(LookUp());
  if (!topic_) return absl::OkStatus();
  absl::Status status = client::ReadFromLeaders(client_, {client::TopicPartition{topic_->name, 0}},
                                                [this] { return ReadEntries(); });
  // A list of letters also uses the entries of a read-only replica.
  if (client::CodeOf(status) == ErrorCode::kNotEnoughReplicas) RETURN_IF_ERROR(ReadEntries());
  return status;
}

absl::Status HistoryLog::ReadEntries() {
  old_before_ms_ = admin::CurrentTimeMs() - kObsoleteAfterMs;
  const browse::Range rest{0, end_, std::numeric_limits<int64_t>::max()};
  const auto progress = browse::ReadRange(client_, *topic_, rest, kHistoryBytesMax - bytes_read_,
                                          [&](const browse::Record& each) {
                                            Apply(each);
                                            end_ = each.offset + 1;
                                            return true;
                                          });
  RETURN_IF_ERROR(ExplainDenial(progress.status()));
  bytes_read_ += progress->bytes;
  if (progress->is_at_end) return absl::OkStatus();
  return client::WithHint(
      absl::FailedPreconditionError(fmt::format("the topic {} holds more than {} MiB",
                                                kHistoryTopic, kHistoryBytesMax >> 20)),
      "Deleting that topic forgets which letters have been sent.");
}

void HistoryLog::Apply(const browse::Record& record) {
  const std::optional<Subject> subject = SubjectOf(record.contents);
  if (!subject) return;
  if (!record.contents.value) {
    old_keys_[*subject].erase(*record.contents.key);
    return;
  }
  if (record.timestamp_ms < old_before_ms_) old_keys_[*subject].insert(*record.contents.key);
  if (*subject != subject_) return;
  if (std::optional<Entry> entry = DecodeEntry(record.contents)) {
    history_.Apply(record.offset, record.timestamp_ms, *std::move(entry));
  }
}

absl::Status HistoryLog::Create() {
  constexpr size_t kUsualReplicas = 3;
  const std::vector<std::string> names{subject_.name};
  ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata, client_.Metadata(&names));
  size_t replicas = std::min(kUsualReplicas, metadata.brokers.size());
  for (const auto& partition : metadata.topics.front().partitions) {
    replicas = std::max(replicas, partition.replica_nodes.size());
  }
  // Compaction leaves out the active segment, so segments are small.
  const auto created = admin::CreateTopic(
      client_, {.name = std::string(kHistoryTopic),
                .partitions = 1,
                .replicas = static_cast<int32_t>(replicas),
                .configs = {{"cleanup.policy", "compact"}, {"segment.bytes", "16777216"}}});
  if (client::CodeOf(created.status()) != ErrorCode::kTopicAlreadyExists) {
    RETURN_IF_ERROR(ExplainDenial(created.status()));
  }
  ASSIGN_OR_RETURN(topic_, browse::FindTopic(client_, std::string(kHistoryTopic)));
  return absl::OkStatus();
}

// A consumer's request may have created the topic with the default policy, which deletes entries.
absl::Status HistoryLog::CheckCleanupPolicy() {
  if (std::exchange(is_policy_checked_, true)) return absl::OkStatus();
  const auto configs = client::DescribeConfigs(client_, {.name = std::string(kHistoryTopic)});
  // Senders need not have the right DescribeConfigs.
  if (!configs.ok()) return absl::OkStatus();
  const auto policy =
      std::ranges::find(*configs, std::string("cleanup.policy"), &client::Config::name);
  if (policy == configs->end() || policy->value == "compact") return absl::OkStatus();
  return client::WithHint(
      absl::FailedPreconditionError(
          fmt::format("retention would delete the entries of {}", kHistoryTopic)),
      fmt::format("Run `garam config set --topic {} cleanup.policy=compact`.", kHistoryTopic));
}

absl::Status HistoryLog::Write(std::span<const browse::Contents> records) {
  if (!topic_) RETURN_IF_ERROR(Create());
  RETURN_IF_ERROR(CheckCleanupPolicy());
  int64_t written_end = end_;
  while (!records.empty()) {
    const auto some = records.first(std::min(records.size(), kEntriesPerWrite));
    const auto offset = browse::Produce(client_, *topic_, 0, some, admin::CurrentTimeMs(), {});
    RETURN_IF_ERROR(ExplainDenial(offset.status()));
    if (*offset < written_end) {
      return absl::DataLossError(fmt::format(
          "{} has just lost entries, so letters that have been sent may appear as unsent",
          kHistoryTopic));
    }
    written_end = *offset + static_cast<int64_t>(some.size());
    records = records.subspan(some.size());
  }
  RETURN_IF_ERROR(ReadEntries());
  if (end_ >= written_end) return absl::OkStatus();
  return client::KafkaError(ErrorCode::kOffsetNotAvailable,
                            fmt::format("The leader of {} has changed.", kHistoryTopic));
}

absl::Status HistoryLog::Append(std::span<const Entry> entries) {
  if (entries.empty()) return absl::OkStatus();
  std::vector<browse::Contents> records;
  for (const Entry& entry : entries) records.push_back(EncodeEntry(subject_, entry));
  return Write(records);
}

std::vector<std::string> HistoryLog::KeysOfDeletedLetters() {
  const std::set<std::string>& old = old_keys_[subject_];
  std::vector<std::string> keys;
  if (old.empty()) return keys;
  std::set<client::TopicPartition> partitions;
  for (const auto& [_, batch] : history_.batches()) {
    for (const LetterId& letter : LettersMarkedBy(batch)) {
      partitions.insert({subject_.name, letter.partition});
    }
  }
  const client::OffsetsAt starts =
      client::ListOffsets(client_, {partitions.begin(), partitions.end()}, client::kEarliest);
  const auto is_deleted = [&](const LetterId& letter) {
    return letter.offset < starts.at({subject_.name, letter.partition}).value_or(0);
  };
  for (const auto& [producer_id, batch] : history_.batches()) {
    if (!std::ranges::all_of(LettersMarkedBy(batch), is_deleted)) continue;
    const std::string prefix = KeyPrefix(subject_, producer_id);
    for (auto key = old.lower_bound(prefix); key != old.end() && key->starts_with(prefix); ++key) {
      keys.push_back(*key);
    }
  }
  return keys;
}

absl::StatusOr<std::vector<std::string>> HistoryLog::KeysOfDeletedTopics() {
  std::vector<std::string> keys;
  std::set<std::string> names;
  for (const auto& [subject, old] : old_keys_) {
    if (subject != subject_ && !old.empty()) names.insert(subject.name);
  }
  if (names.empty()) return keys;
  const std::vector<std::string> requested(names.begin(), names.end());
  ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata, client_.Metadata(&requested));
  std::map<std::string, Uuid> ids;  // Zero for a deleted topic. Lacks the topics that ACLs hide.
  for (const auto& topic : metadata.topics) {
    if (topic.error_code == ErrorCode::kNone) ids[*topic.name] = topic.topic_id;
    if (topic.error_code == ErrorCode::kUnknownTopicOrPartition) ids[*topic.name] = {};
  }
  for (const auto& [subject, old] : old_keys_) {
    const auto found = ids.find(subject.name);
    if (found == ids.end() || found->second == subject.id) continue;
    keys.insert(keys.end(), old.begin(), old.end());
  }
  return keys;
}

absl::Status HistoryLog::RemoveObsolete() {
  std::vector<std::string> keys = KeysOfDeletedLetters();
  ASSIGN_OR_RETURN(const std::vector<std::string> more, KeysOfDeletedTopics());
  keys.insert(keys.end(), more.begin(), more.end());
  keys.resize(std::min(keys.size(), kTombstonesMax));
  if (keys.empty()) return absl::OkStatus();
  std::vector<browse::Contents> tombstones;
  for (std::string& key : keys) tombstones.push_back({.key = std::move(key)});
  return Write(tombstones);
}

}  // namespace garam::dead_letters
