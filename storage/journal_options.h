// The settings of a shard's append journal (storage/append_journal.h).
#pragma once

#include <cstddef>
#include <cstdint>

namespace garam::storage {

struct JournalOptions {
  // The journal is used while this many logs of the shard are waiting for an fsync. 0: never.
  size_t logs_min = 3;
  // A file of this size is closed, and its checkpoint begins.
  int64_t file_bytes = 64 << 20;
};

}  // namespace garam::storage
