// Reads the committed batches of a running cluster, without decompressing them. It has one fetch
// response in memory at a time.
//
// Threads and errors are those of Client.
#pragma once

#include <cstddef>
#include <set>
#include <vector>

#include "absl/status/statusor.h"
#include "client/backup/meter.h"
#include "client/backup/topic.h"
#include "client/core/client.h"

namespace garam::backup {

// The indexes of the topics whose logs no longer continue `positions`: a log ends before its
// position, or has other records there after an unclean leader election.
absl::StatusOr<std::set<size_t>> FindTruncatedTopics(client::Client& client,
                                                     const std::vector<Topic>& topics,
                                                     Positions positions);

// The same for positions that FetchChunks has left without a leader epoch. The log then lacked the
// offset before the position, so it has been truncated if it has that offset now.
absl::StatusOr<std::set<size_t>> FindRefilledTopics(client::Client& client,
                                                    const std::vector<Topic>& topics,
                                                    const Positions& positions, const Meter& meter);

// Passes the records from `positions` to the ends in `topics` to `sink`. A position is advanced
// before the sink gets its chunk. Fails if a log is truncated in the meantime.
absl::Status FetchChunks(client::Client& client, const std::vector<Topic>& topics,
                         Positions& positions, Meter& meter, ChunkSink sink);

}  // namespace garam::backup
