// The control batch that ends a transaction in the log, in Kafka's format (KIP-98). It has one
// record: the key holds the result (commit or abort), and the value holds the coordinator epoch.
// The offset of the decision may follow in the value, where Kafka's readers ignore unknown fields.
//
// Threads: any; no state.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "common/bytes.h"
#include "common/types/transaction.h"

namespace garam {

// The leader sets the base offset and the leader epoch when it appends the batch.
Bytes EncodeMarker(const TransactionMarker& marker, int64_t timestamp_ms);

// `batch` must be a complete batch. Returns nullopt if it is not a marker. If compaction has left
// only the header, only the producer id and epoch are set; the transaction has long ended, so the
// other fields are not needed.
std::optional<TransactionMarker> DecodeMarker(std::string_view batch);

}  // namespace garam
