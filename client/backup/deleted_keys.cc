#include "client/backup/deleted_keys.h"

#include <vector>

#include "client/backup/cut.h"
#include "common/status.h"

namespace garam::backup {

Positions BeginningsOfCovered(const Topic& topic, const LiveKeys& keys) {
  Positions positions(1);
  for (int32_t i = 0; i < std::ssize(topic.partitions); ++i) {
    positions[0].push_back({.offset = keys.Covers(i) ? 0 : INT64_MAX});
  }
  return positions;
}

absl::StatusOr<bool> KeepsDeletedKeys(Source& source, const Topic& topic, const Meter& meter,
                                      absl::FunctionRef<absl::Status(LiveKeys& keys)> read_copy) {
  constexpr size_t kKeysMax = 6'000'000;  // Their table takes 136 MiB.
  if (topic.partitions.empty()) return false;
  LiveKeys keys(topic.partitions.size(), kKeysMax);
  Meter unreported = meter.Unreported();
  const auto remove = [&](const Chunk& chunk) { return keys.RemoveThoseInSource(chunk); };
  do {
    RETURN_IF_ERROR(read_copy(keys));
    std::vector<Topic> topics{topic};
    Positions positions = BeginningsOfCovered(topic, keys);
    RETURN_IF_ERROR(FetchChunksWithAllKeys(source, topics, positions, unreported, remove));
    if (keys.HasDeletedKey()) return true;
  } while (keys.NextRange());
  return false;
}

}  // namespace garam::backup
