// Serves fetches below the local log start offset. A fetch never waits here: a miss starts a
// download, and its end wakes the partition's fetches.
//
// Threads:   the partition's shard.
// Ownership: a part of Tiering.
// Errors:    kStorage, which clients retry. The cause is in the broker's log.
#pragma once

#include <functional>
#include <map>

#include "broker/partition/partition.h"
#include "broker/partition/tiering/remote_blocks.h"

namespace garam {

class RemoteFetches {
 public:
  RemoteFetches(const TierContext& context, RemoteBlocks& blocks, std::function<void()> wake);

  // See RemoteReads.
  ReadForecast Forecast(const ReadSpec& spec, Offset end);
  absl::Status Read(const ReadSpec& spec, Offset end, ReadResult& result);

 private:
  // A fetch offset whose block was not in memory.
  struct Miss {
    bool is_loading = false;
    absl::Status error{};  // The result of the last attempt.
    MonoTime failed_at{};
    MonoTime report_at{};
  };

  RemoteBlocks::BlockPtr FindOrLoad(Offset offset);
  void OnLoaded(Offset offset, const absl::Status& status);
  void Recount();
  void Trim();

  const TierContext& context_;
  RemoteBlocks& blocks_;
  const std::function<void()> wake_;
  std::map<Offset, Miss> misses_;
  GaugePart failing_;
  Alarm recount_;
  Alarm trim_;
};

}  // namespace garam
