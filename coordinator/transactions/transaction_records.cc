#include "coordinator/transactions/transaction_records.h"

#include <algorithm>
#include <array>
#include <utility>

#include "proto/kafka/record_part.h"
#include "proto/kafka/transaction_records.h"

namespace garam {
namespace {

constexpr int16_t kTransactionKind = 0;
constexpr int16_t kTransactionValueVersion = 1;

// Indexed by TransactionStatus.
constexpr std::array<std::string_view, 8> kStatusNames = {
    "Empty",          "Ongoing",       "PrepareCommit", "PrepareAbort",
    "CompleteCommit", "CompleteAbort", "Dead",          "PrepareEpochFence"};

Bytes TransactionKey(const std::string& id) {
  kafka::TransactionLogKey key;
  key.transactional_id = id;
  return kafka::EncodeRecordPart(kTransactionKind, key, 0);
}

}  // namespace

std::string_view NameOf(TransactionStatus status) {
  return kStatusNames[static_cast<size_t>(status)];
}

std::optional<TransactionStatus> TransactionStatusNamed(std::string_view name) {
  const auto found = std::find(kStatusNames.begin(), kStatusNames.end(), name);
  if (found == kStatusNames.end()) return std::nullopt;
  return static_cast<TransactionStatus>(found - kStatusNames.begin());
}

KeyedRecord TransactionRecord(const std::string& id, const TransactionState& state) {
  kafka::TransactionLogValue value;
  value.producer_id = state.producer.id;
  value.previous_producer_id = state.previous_producer_id;
  value.next_producer_id = state.next_producer_id;
  value.producer_epoch = state.producer.epoch;
  value.transaction_timeout_ms = state.timeout_ms;
  value.transaction_status = static_cast<int8_t>(state.status);
  value.transaction_last_update_timestamp_ms = state.updated_ms;
  value.transaction_start_timestamp_ms = state.started_ms;
  value.client_transaction_version = state.client_version;
  if (state.status == TransactionStatus::kEmpty) value.transaction_partitions.reset();
  for (const auto& [topic, partition] : state.partitions) {
    auto& topics = *value.transaction_partitions;
    if (topics.empty() || topics.back().topic != topic) topics.push_back({topic, {}});
    topics.back().partition_ids.push_back(partition);
  }
  return {TransactionKey(id),
          kafka::EncodeRecordPart(kTransactionValueVersion, value, kTransactionValueVersion)};
}

KeyedRecord TransactionTombstone(const std::string& id) {
  return {TransactionKey(id), std::nullopt};
}

absl::StatusOr<std::optional<std::string>> ParseTransactionKey(const Bytes& key) {
  kafka::Reader reader(key);
  if (reader.Int<int16_t>("kind") != kTransactionKind) return std::optional<std::string>();
  ASSIGN_OR_RETURN(kafka::TransactionLogKey parsed,
                   kafka::DecodeRecordKey<kafka::TransactionLogKey>(reader));
  return std::optional(std::move(parsed.transactional_id));
}

absl::StatusOr<TransactionState> ParseTransactionState(const Bytes& value) {
  ASSIGN_OR_RETURN(const kafka::TransactionLogValue parsed,
                   kafka::DecodeRecordValue<kafka::TransactionLogValue>(value));
  TransactionState state;
  state.producer = {parsed.producer_id, parsed.producer_epoch};
  state.previous_producer_id = parsed.previous_producer_id;
  state.next_producer_id = parsed.next_producer_id;
  state.timeout_ms = parsed.transaction_timeout_ms;
  state.started_ms = parsed.transaction_start_timestamp_ms;
  state.updated_ms = parsed.transaction_last_update_timestamp_ms;
  state.client_version = parsed.client_transaction_version;
  if (parsed.transaction_status < 0 ||
      parsed.transaction_status > static_cast<int8_t>(TransactionStatus::kCompleteAbort)) {
    return MakeError(Errc::kCorruptRecord, "TransactionLogValue: unknown transaction status");
  }
  state.status = static_cast<TransactionStatus>(parsed.transaction_status);
  if (!parsed.transaction_partitions) return state;
  for (const auto& topic : *parsed.transaction_partitions) {
    for (const int32_t partition : topic.partition_ids) {
      state.partitions.emplace(topic.topic, partition);
    }
  }
  return state;
}

}  // namespace garam
