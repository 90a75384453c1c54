// Serves ListOffsets: finds offsets by timestamp, or special offsets such as "latest".
//
// Threads:   the partition's shard.
// Ownership: a part of DataPartition, which must stay alive until `done` has been called.
// Errors:    see broker/partition/partition.h.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "broker/partition/leadership.h"
#include "broker/partition/partition.h"
#include "broker/partition/partition_context.h"
#include "broker/partition/producer_keeper.h"
#include "broker/partition/record_reader.h"

namespace garam {

class OffsetSearch {
 public:
  using Done = absl::AnyInvocable<void(absl::StatusOr<FoundOffset>) &&>;

  OffsetSearch(PartitionContext& context, const Leadership& leadership,
               const ProducerKeeper& producers)
      : context_(context), leadership_(leadership), producers_(producers) {}

  // See Partition.
  void FindSpecial(SpecialOffset which, Isolation isolation,
                   std::optional<Term> current_leader_epoch, Done done);
  void FindByTimestamp(int64_t timestamp_ms, Isolation isolation,
                       std::optional<Term> current_leader_epoch, Done done);
  // Finds the first record at or above `from` that is not a transaction marker. For a remote
  // record, the timestamp is that of the first record in its block.
  void FindRecord(Offset from, Done done);

 private:
  using Position = absl::StatusOr<std::optional<RecordPosition>>;
  using Batch = absl::StatusOr<std::optional<Bytes>>;
  using BatchDone = absl::AnyInvocable<void(Batch) &&>;
  // A search for the largest timestamp, and how often it has looked for a batch.
  struct MaxSearch {
    Isolation isolation;
    int round = 1;

    MaxSearch Next() const { return {isolation, round + 1}; }
  };

  absl::Status CheckEndKnown(Isolation isolation) const;
  Offset EndFor(Isolation isolation) const;
  FoundOffset WithEpoch(Offset offset) const;
  void FindMaxTimestamp(Offset from, MaxSearch search, Done done);
  void CompareWithLater(const FoundOffset& first, Offset from, MaxSearch search, Done done);
  void FindMaxTimestampBatch(Offset from, MaxSearch search, BatchDone done);
  void CompareWithRemote(std::optional<Bytes> local, Offset from, MaxSearch search, BatchDone done);
  void SearchFrom(Offset from, int64_t timestamp_ms, Isolation isolation, Done done);
  void SearchRemote(Offset from, int64_t timestamp_ms, Isolation isolation, Done done);
  void SearchBatch(const Bytes& batch, Offset from, int64_t timestamp_ms, Isolation isolation,
                   Done done);
  void ScanBatch(const Bytes& batch, absl::AnyInvocable<Position(const Bytes&)> scan,
                 absl::AnyInvocable<void(Position) &&> done);

  PartitionContext& context_;
  const Leadership& leadership_;
  const ProducerKeeper& producers_;
};

}  // namespace garam
