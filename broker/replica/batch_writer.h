// Makes v2 record batches of the broker's own records.
//
// Threads: any.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "common/bytes.h"
#include "common/types/keyed_record.h"
#include "common/types/transaction.h"

namespace garam {

// One batch, not compressed, all of `timestamp_ms`; base offset and leader epoch are the leader's
// to patch. `records` is not empty. With a producer they belong to its transaction.
Bytes WriteBatch(const std::vector<KeyedRecord>& records, int64_t timestamp_ms,
                 const ProducerIdentity& producer = {});

}  // namespace garam
