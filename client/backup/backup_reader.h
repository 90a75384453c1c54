// Reads a backup. It needs no lock, because a running backup only adds to what a manifest lists. It
// has one chunk of a directory in memory at a time, or one data file of an object store.
//
// Threads: any.
// Errors:  those of client/backup/file.h and location.h, and those that the sink returns.
#pragma once

#include "absl/status/statusor.h"
#include "client/backup/location.h"
#include "client/backup/manifest.h"

namespace garam::backup {

absl::StatusOr<Manifest> ReadManifest(const Location& location);

// Checks that every data file exists and is not truncated, without reading it.
absl::Status CheckFileSizes(const Location& location, const Manifest& manifest);

// Passes the chunks that `is_wanted` accepts to `sink`, after checking them. With
// `checks_records`, every batch is decompressed and parsed too.
struct ChunkSelection {
  ChunkFilter is_wanted;
  bool checks_records = false;
};
absl::Status ReadChunks(const Location& location, const Manifest& manifest,
                        const ChunkSelection& selection, ChunkSink sink);

}  // namespace garam::backup
