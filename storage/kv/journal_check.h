// Distinguishes a damaged RocksDB write-ahead log (journal) from one whose tail a crash has torn.
// RocksDB cannot do this: each of its recovery modes mistakes some corruption for the end of the
// journal, and silently drops the writes after it
// (docs/design/disks.md#a-damaged-write-ahead-log).
//
// Threads: any; a pure function.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

namespace garam::storage {

// Returns the position of the damage in `journal`, the content of a whole file. Returns nullopt if
// the journal is intact or only has a torn tail: one that ends in the middle of a record, or is all
// zeros from a sector boundary on.
std::optional<size_t> FindJournalDamage(std::string_view journal);

}  // namespace garam::storage
