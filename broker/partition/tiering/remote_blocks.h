// Downloads the blocks of one partition, keeps them while they are being read, and reads ahead for
// a consumer that has to wait (docs/design/tiered-storage.md#reads). A download continues after the
// request that caused it has ended.
//
// Threads:   the partition's shard. A callback may run before its call returns.
// Ownership: a part of Tiering. It drops its callbacks when it is destroyed. Do not keep a block
//            beyond the current task, because its memory would not be counted.
// Errors:    those of storage::PartitionObjects.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "broker/partition/tiering/remote_index.h"
#include "storage/remote/block.h"

namespace garam {

class RemoteBlocks {
 public:
  using BlockPtr = std::shared_ptr<const storage::Block>;
  using Done = absl::AnyInvocable<void(absl::StatusOr<BlockPtr>) &&>;

  RemoteBlocks(const TierContext& context, RemoteIndex& index);

  // The block that has `offset`, or null if it is not in memory.
  BlockPtr Find(Offset offset);
  // Gives the block that has `offset`, which must have been uploaded. A download that has to wait
  // for memory beyond `wanted_until` is cancelled.
  void Load(Offset offset, MonoTime wanted_until, Done done);
  void ExtendWait(Offset offset, MonoTime wanted_until);
  // A reader has taken the records of `block` up to `next`.
  void OnRead(const storage::Block& block, Offset next, bool may_repeat = false);

 private:
  struct Entry {
    Offset base;
    size_t blocks = 1;  // How many of the trailer's blocks are joined in `block`.
    BlockPtr block{};   // Null until it is downloaded.
    std::vector<Done> waiters{};
    size_t window = 0;  // How many blocks to read ahead when a reader finishes this one.
    bool is_awaited = false;
    bool is_finished = false;  // The last read has reached its end.
    MonoTime wanted_until{};
    MonoTime loaded_at{};
    std::optional<MonoTime> first_read_at{};
    MonoTime used_at{};
    MemoryBudget::Charge charge{};
  };
  using Entries = std::map<Offset, Entry>;  // By the end of the block.

  Entries::iterator EntryOf(Offset offset);
  bool Await(Offset offset, MonoTime wanted_until, Done& done);
  void Queue(const RemoteIndex::Segment& segment, const storage::BlockInfo& block);
  void OnMemoryGranted(const RemoteIndex::Segment& segment, const storage::BlockInfo& block,
                       MemoryBudget::Charge charge);
  void Download(const RemoteIndex::Segment& segment, const storage::BlockInfo& block,
                MemoryBudget::Charge charge);
  void OnDownloaded(Offset end, absl::StatusOr<storage::Block> block);
  void Complete(Entries::iterator at, const absl::StatusOr<BlockPtr>& result);
  void ReadAhead(Offset from, size_t count, size_t window);
  bool DownloadAhead(const RemoteIndex::Segment& segment, Offset from, bool may_join);
  void FindTrailerAhead(Offset offset);
  bool IsRemoteOnly(Offset offset) const;
  bool IsExpired(const Entry& entry) const;
  void Trim();

  const TierContext& context_;
  RemoteIndex& index_;
  Entries entries_;
  bool is_finding_ahead_ = false;
  Offset trailer_ahead_;  // The offset for which FindTrailerAhead has asked last.
  Alarm trim_;
  Lifetime lifetime_;
};

}  // namespace garam
