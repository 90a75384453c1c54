// The control batch that ends a transaction in the log, in Kafka's format (KIP-98): one record,
// whose key says how the transaction ended, and whose value which coordinator said so. The
// offset of the decision may follow in the value, where Kafka's readers allow for later fields.
//
// Threads: any; no state.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "common/bytes.h"
#include "common/transaction.h"

namespace garam {

// Base offset and leader epoch are the leader's to patch.
Bytes EncodeMarker(const TransactionMarker& marker, int64_t timestamp_ms);

// `batch` is a whole one. Nothing when it is no marker. Compaction may have left only the header:
// then the producer and its epoch are known, and nothing waits for the rest.
std::optional<TransactionMarker> DecodeMarker(std::string_view batch);

}  // namespace garam
