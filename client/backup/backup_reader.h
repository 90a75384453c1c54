// Reads a backup directory. It needs no lock, because a running backup only adds to what a manifest
// lists. It has one file open and one chunk in memory at a time.
//
// Threads: any.
// Errors:  those of client/backup/file.h, and those that the sink returns.
#pragma once

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "client/backup/manifest.h"

namespace garam::backup {

absl::StatusOr<Manifest> ReadManifest(const std::string& directory);

// Checks that every data file exists and is not truncated, without reading it.
absl::Status CheckFileSizes(const std::string& directory, const Manifest& manifest);

// Passes the chunks that `is_wanted` accepts to `sink`, after checking them. `is_wanted` gets the
// chunk without its batches. With `checks_records`, every batch is decompressed and parsed too.
struct ChunkSelection {
  absl::FunctionRef<bool(const Chunk&)> is_wanted;
  bool checks_records = false;
};
absl::Status ReadChunks(const std::string& directory, const Manifest& manifest,
                        const ChunkSelection& selection, ChunkSink sink);

}  // namespace garam::backup
