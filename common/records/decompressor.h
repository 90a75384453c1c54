// Decompresses the records of a batch incrementally. A small input may expand enormously, and the
// caller need not hold the whole output at once.
//
// Memory grows only with the bytes actually produced, never with a length that the input claims.
//
// Threads: one at a time.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>

#include "absl/status/statusor.h"
#include "common/records/record_batch.h"

namespace garam {

class Decompressor {
 public:
  virtual ~Decompressor() = default;

  // Writes up to `capacity` (> 0) decompressed bytes to `out`. Returns their number, or 0 at the
  // end. Fails with kCorruptRecord if the input is invalid for the codec, and with kRecordTooLarge
  // if the total output exceeds the limit.
  absl::StatusOr<size_t> Read(char* out, size_t capacity);

 protected:
  explicit Decompressor(size_t bytes_max) : bytes_left_(bytes_max) {}
  // As Read, but without the limit on the total output.
  virtual absl::StatusOr<size_t> Next(char* out, size_t capacity) = 0;

 private:
  size_t bytes_left_;
};

// Decompresses `compressed`, which must outlive the decompressor, to at most `bytes_max` bytes.
// Snappy input may be raw or in Java's (xerial) framing; raw snappy is a single block, which is
// decompressed as a whole. lz4 input is in the frame format.
std::unique_ptr<Decompressor> NewDecompressor(Compression codec, std::string_view compressed,
                                              size_t bytes_max);

// Whether the blocks of an lz4 frame depend on earlier blocks. Java clients cannot read such
// frames.
bool HasLinkedBlocks(std::string_view lz4_frame);

}  // namespace garam
