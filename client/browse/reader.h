// Reads the records of a partition, including markers and the records of open and aborted
// transactions. It sends one small Fetch request at a time, never waits for new records, and holds
// one response and one decompressed record.
//
// Threads: one.
// Errors:  those of client::Client, and kCorruptRecord for a damaged batch.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/browse/record.h"
#include "client/core/client.h"
#include "common/uuid.h"

namespace garam::browse {

// Fetch and Produce requests identify a topic by its id.
struct Topic {
  std::string name;
  Uuid id{};
  int32_t partitions = 0;
  std::vector<int32_t> leaders{};  // By partition, when the topic was looked up. -1 if unavailable.
  RecordLimits limits{};           // For reading it.
};

// Never creates the topic.
absl::StatusOr<Topic> FindTopic(client::Client& client, const std::string& name);

struct Progress {
  // Where to continue. At most Range::to, and equal to it once the whole range has been read.
  int64_t next = 0;
  int64_t bytes = 0;  // The larger of the fetched and the decompressed bytes.
  // The leader has nothing at `next` yet: it is at or after the high watermark.
  bool is_at_end = false;
};

// Visits the records of `range` in order, until the range or the partition ends, the visitor stops,
// or about `bytes_max` bytes have been read. It reads at least one batch. Offsets that retention or
// compaction has removed are skipped. After an error, some records may have been visited.
absl::StatusOr<Progress> ReadRange(client::Client& client, const Topic& topic, const Range& range,
                                   int64_t bytes_max, Visitor visit);

// Fetches the batch that holds `offset`, and the next ones that fit into `bytes_max` with it.
// Visits all their records if `wants_all` accepts the first batch, and otherwise only the one at
// `offset`. Returns where to continue, which is `offset` itself if that is at or after the high
// watermark.
absl::StatusOr<int64_t> ReadBatches(client::Client& client, const Topic& topic, int32_t partition,
                                    int64_t offset, int64_t bytes_max,
                                    absl::FunctionRef<bool(int64_t base_offset)> wants_all,
                                    Visitor visit);

// Returns nothing if the partition has no record at `offset`.
absl::StatusOr<std::optional<Record>> ReadRecord(client::Client& client, const Topic& topic,
                                                 int32_t partition, int64_t offset);

}  // namespace garam::browse
