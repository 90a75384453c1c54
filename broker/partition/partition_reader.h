// The read path of a partition. Serves committed batches, recent ones from memory and older ones
// from the log, and wakes the fetches that wait for more data.
//
// Threads:   the partition's shard.
// Ownership: a part of DataPartition; the objects that it refers to must outlive it.
// Errors:    see broker/partition/partition.h.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "broker/partition/leadership.h"
#include "broker/partition/partition.h"
#include "broker/partition/partition_context.h"
#include "broker/partition/producer_keeper.h"
#include "broker/replica/batch_cache.h"

namespace garam {

class PartitionReader {
 public:
  PartitionReader(PartitionContext& context, const Leadership& leadership,
                  const ProducerKeeper& producers);

  // See Partition. For a read with kReadCommitted, the reader must stay alive until `done` is
  // called.
  void Read(const ReadSpec& spec, absl::AnyInvocable<void(absl::StatusOr<ReadResult>) &&> done);
  absl::StatusOr<ReadForecast> Forecast(const ReadSpec& spec) const;
  absl::StatusOr<EpochEnd> EndOfEpoch(Term epoch, std::optional<Term> current_leader_epoch) const;
  Partition::WatchId Watch(std::function<void(size_t bytes)> wake);
  void Unwatch(Partition::WatchId id);

  // Reads committed batches, on a leader or a follower, starting with the one that contains `from`.
  // `from` must be between the log start offset and the high watermark. Calls `done` before
  // returning if the batches are in memory.
  void ReadCommitted(Offset from, size_t bytes_max,
                     absl::AnyInvocable<void(absl::StatusOr<std::vector<Bytes>>) &&> done);

  // Calls every watcher. `bytes` is the size of the newly visible batches, or 0 for other events.
  void Wake(size_t bytes);
  // Caches new batches on the leader, and on a follower that consumers read from.
  void OnAppended(const std::vector<LogEntry>& entries);
  // The log was truncated to the log end offset `next`.
  void TruncateTo(Offset next) { tail_.TruncateTo(next); }
  // Compaction has replaced the batches below `offset`.
  void DropBefore(Offset offset) { tail_.DropBefore(offset); }
  void Clear() { tail_.Clear(); }

 private:
  absl::StatusOr<ReadResult> ReadRemote(const ReadSpec& spec, Offset end, ReadResult result);
  void ReadRecent(const ReadSpec& spec, Offset end, ReadResult& result);
  void ReadFromLog(const ReadSpec& spec, Offset end, ReadResult result,
                   absl::AnyInvocable<void(absl::StatusOr<ReadResult>) &&> done);
  absl::StatusOr<std::optional<DivergingEpoch>> CheckRead(const ReadSpec& spec) const;
  absl::StatusOr<std::optional<DivergingEpoch>> FindDivergingEpoch(const ReadSpec& spec) const;
  bool CanServeAsFollower(const ReadSpec& spec) const;
  void AddAbortedTransactions(const ReadSpec& spec, Offset forgotten_below,
                              ReadResult& result) const;
  NodeId PreferredReadReplica(const ReadSpec& spec) const;
  Offset EndOfMember(LogIndex match) const;

  PartitionContext& context_;
  const Leadership& leadership_;
  const ProducerKeeper& producers_;
  PartitionTail tail_;
  MonoTime cache_until_;  // A follower caches new batches until this time.
  Partition::WatchId last_watch_ = 0;
  std::map<Partition::WatchId, std::function<void(size_t)>> watches_;
};

// Converts the error of a failed read for the client. Corruption affects only this replica, so it
// becomes a retriable error: the retry may reach another leader.
absl::Status ToClientError(const absl::Status& status);

}  // namespace garam
