// The records of __transaction_state, in Kafka's own format: one for each transactional id.
//
// Threads: any.
#pragma once

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "common/types/keyed_record.h"
#include "coordinator/transactions/transaction_state.h"

namespace garam {

KeyedRecord TransactionRecord(const std::string& id, const TransactionState& state);
KeyedRecord TransactionTombstone(const std::string& id);

// Returns the transactional id, or nullopt for an unknown record type, which a newer broker may
// have written. kCorruptRecord.
absl::StatusOr<std::optional<std::string>> ParseTransactionKey(const Bytes& key);
// kCorruptRecord, kUnsupportedVersion.
absl::StatusOr<TransactionState> ParseTransactionState(const Bytes& value);

}  // namespace garam
