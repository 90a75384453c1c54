// Writes the corpus of backup_fuzzer to the directory in its argument.
#include <filesystem>
#include <fstream>
#include <string>

#include "client/backup/chunk_format.h"
#include "client/backup/manifest.h"
#include "tests/unit/broker/batch_builder.h"

int main(int count, char** arguments) {
  namespace backup = garam::backup;
  if (count != 2) return 2;
  const std::filesystem::path directory = arguments[1];
  std::filesystem::create_directories(directory);
  garam::BatchBuilder builder;
  builder.base_offset = 10;
  builder.records = {
      {.key = "a"}, {.offset_delta = 2}, {.timestamp_delta_ms = 9, .offset_delta = 5}};
  builder.last_offset_delta = 6;
  const backup::Topic topic{.name = "orders",
                            .configs = {{"cleanup.policy", "compact"}},
                            .partitions = {{10, {20, 1}, 3, {{"group\xc1", {12, "metadata"}}}}},
                            .saved_ms = builder.base_timestamp_ms};
  const std::string manifest = backup::EncodeManifest({"cluster", {topic}, {{100, 1}}});
  bool is_written = static_cast<bool>(std::ofstream(directory / "manifest") << manifest);
  for (int codec = 0; codec <= static_cast<int>(garam::Compression::kZstd); ++codec) {
    builder.codec = static_cast<garam::Compression>(codec);
    const backup::Chunk chunk{.from = 10, .to = 20, .records = 3, .batches = builder.String()};
    std::ofstream file(directory / ("codec-" + std::to_string(codec)), std::ios::binary);
    file << manifest.substr(manifest.find('\n') + 1) << backup::EncodeChunkHeader(chunk)
         << chunk.batches << std::flush;
    is_written = is_written && file.good();
  }
  return is_written ? 0 : 1;
}
