// Turns the objects of tiered partitions into chunks. It downloads at most eight trailers and eight
// blocks ahead, and fewer blocks if they exceed 64 MiB.
//
// Threads: one caller. The downloads run on threads of their own.
// Errors:  those of the sink, or errors that name an object and have a hint.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "client/backup/tiered/segment_chain.h"
#include "client/backup/topic.h"
#include "storage/remote/object_store.h"

namespace garam::backup {

// The objects that a restore reads for one partition.
struct StoredPartition {
  size_t topic = 0;  // The index in the manifest.
  int32_t partition = 0;
  std::string prefix{};
  int64_t start_offset = 0;
  std::vector<storage::RemoteSegment> segments{};  // As in SegmentChain.
};

// Passes the wanted chunks from offset 0 to the end of each partition's last segment to `sink`,
// after verifying them. Offsets that no segment has become chunks without batches.
absl::Status ReadStoredChunks(storage::ObjectStore& store,
                              const std::vector<StoredPartition>& partitions, ChunkFilter is_wanted,
                              ChunkSink sink);

}  // namespace garam::backup
