// Unpacks the records of a batch piece by piece: a few bytes may stand for very many, and nobody
// has to hold these all at once.
//
// Output grows only as bytes really come out, never by a length that the input merely claims.
//
// Threads: one at a time.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>

#include "absl/status/statusor.h"
#include "common/record_batch.h"

namespace garam {

class Decompressor {
 public:
  virtual ~Decompressor() = default;

  // Writes what comes next to `out`, `room` bytes at most (above 0), and says how many; 0: that was
  // all. kCorruptRecord when the bytes are not what the codec says, kRecordTooLarge when there is
  // more than the limit.
  absl::StatusOr<size_t> Read(char* out, size_t room);

 protected:
  explicit Decompressor(size_t bytes_max) : bytes_left_(bytes_max) {}
  // As Read, without the limit for all of it.
  virtual absl::StatusOr<size_t> Next(char* out, size_t room) = 0;

 private:
  size_t bytes_left_;
};

// Of `packed`, which must outlive it, `bytes_max` at most. Snappy may be raw or in Java's (xerial)
// frames; raw, its one block is held as a whole. lz4 is the frame format.
std::unique_ptr<Decompressor> NewDecompressor(Compression codec, std::string_view packed,
                                              size_t bytes_max);

// Whether an lz4 frame has blocks that need the ones before them: Java's clients cannot read those.
bool HasLinkedBlocks(std::string_view lz4_frame);

}  // namespace garam
