// Builds record batches (magic 2) as a producer sends them. The CRC does not cover the base offset
// and the leader epoch, so a batch stays valid when the broker assigns them.
//
// Threads: any; no state.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/records/batch_bytes.h"

namespace garam::async {

struct KeyValue {
  std::optional<std::string_view> key{};
  std::string_view value;
};

// The value of every record in an experiment. The key is the record's number.
inline constexpr std::string_view kRecordValue = "written by garam experiment";

// An uncompressed batch. Its records have no headers and share one timestamp.
std::string BatchOf(const std::vector<KeyValue>& records, int64_t timestamp_ms,
                    const ProducerStamp& producer = {});

// A batch of `count` records with the same value, whose keys are numbered from `first`.
std::string NumberedBatch(int64_t first, int64_t count, std::string_view value,
                          const ProducerStamp& producer);

}  // namespace garam::async
