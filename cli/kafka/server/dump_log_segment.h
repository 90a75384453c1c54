// Prints the record batches of a segment file (docs/disk-format.md) as kafka-dump-log does.
//
// The file is only read. A broker may append to it or truncate it meanwhile, and any of its bytes
// may be damaged. A segment of Apache Kafka can be read too, since it consists of such batches.
//
// Threads: any; no state.
#pragma once

#include <cstdint>
#include <functional>
#include <iosfwd>
#include <optional>
#include <string>

#include "absl/status/statusor.h"

namespace garam::cli {

struct DumpSettings {
  enum class Decoder { kString, kInteger, kLong };

  bool prints_records = false;
  bool prints_data = false;  // Keys and values.
  bool skips_record_metadata = false;
  Decoder key_decoder = Decoder::kString;
  Decoder value_decoder = Decoder::kString;
  std::optional<int64_t> batch_bytes_max{};  // The limit for all batches of a file.
};

struct SegmentFile {
  std::string path;
  int64_t size_bytes = 0;  // When it was opened.
  // Returns fewer than `count` bytes only at the end of the file.
  std::function<absl::StatusOr<std::string>(int64_t position, size_t count)> read;
};

// A batch with a wrong checksum and a truncated last batch are reported in `out`, as Kafka does.
// All other damage is an error, returned after everything that can be read has been printed.
absl::Status DumpSegment(const SegmentFile& file, const DumpSettings& settings, std::ostream& out,
                         std::ostream& err);

}  // namespace garam::cli
