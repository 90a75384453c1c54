// Chooses the ends of a copy so that it lacks nothing that the groups' offsets or a compacted topic
// depend on (docs/design/backup.md#where-a-copy-ends).
//
// Threads and errors are those of Client.
#pragma once

#include <chrono>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "client/backup/meter.h"
#include "client/backup/source.h"
#include "client/backup/topic.h"

namespace garam::backup {

// Waits until read_committed fetches return every record that was committed before this call.
// Returns a partition in which an open transaction still prevents that after `wait`.
absl::StatusOr<std::optional<client::TopicPartition>> AwaitTransactions(
    Source& source, client::Network& network, std::vector<Topic> topics,
    std::chrono::milliseconds wait);

// The error for a result of AwaitTransactions.
absl::Status TransactionStaysOpen(const client::TopicPartition& partition);

// FetchChunks, but if compaction has removed records, it raises the ends in `topics` until the
// records that replaced them have been copied too.
absl::Status FetchChunksWithAllKeys(Source& source, std::vector<Topic>& topics,
                                    Positions& positions, Meter& meter, ChunkSink sink);

// The same, but if records are deleted before they are copied, it waits for transactions and raises
// all ends. A job may have deleted that input after writing its output.
absl::Status FetchChunksWithAllOutput(Source& source, client::Network& network,
                                      std::chrono::milliseconds wait, std::vector<Topic>& topics,
                                      Positions& positions, Meter& meter, ChunkSink sink);

}  // namespace garam::backup
