// What one partition remembers of its idempotent producers (KIP-98): enough to know
// a batch that came before, one that comes too early, and one of a transaction that is over
// (docs/design/producers.md).
//
// A pure function of the log: replicas that have gone through the same entries hold the same state,
// and encode it as the same bytes. No clock, I/O or randomness; no client's timestamp decides
// anything. Every change bears the index of the entry that makes it, and can be taken back exactly
// until Committed says that it stays.
//
// Who calls what, in log order:
//   A leader about to propose a batch (not when it arrives: those before it may be waiting still):
//     Check; an original: its place and its index are the answer, nothing is proposed. Once it is
//     proposed: Apply with its index, so that the next batch of the same turn is held against it.
//   Any replica whose log was given entries: for each that it does not Have yet (whatever is no
//     batch is one without a producer), and each kExpireProducers: TruncateTo(its index), then
//     Apply or Expire. At last TruncateTo(the one after them). So what was proposed in this turn
//     stays, and goes when it is not what the log has: an entry that is proposed and replaced
//     within one turn is truncated without a word.
//   Entries are truncated: TruncateTo. A leadership ends: TruncateTo(the end of the log + 1).
//   The commit index moves: Committed.
//   Now and then: EncodeSnapshot, to be kept once its last entry is committed. At a start, and
//     beside a copied log: DecodeSnapshot, then Apply and Expire for what is above it.
//
// Costs:     Check is one look into a hash table; Has is O(log n) in the changes that are not
//            committed; Apply and what takes it back are O(log n) in the producers; Expire adds
//            O(log n) for each that goes; snapshots and ForEach are O(n).
// Memory:    about 240 bytes a producer; a change that is not committed 96 bytes, and 184 more when
//            it replaces or forgets a producer. Both are bounded by ProducerLimits.
// Threads:   the partition's shard.
// Ownership: keeps nothing that it is given.
// Errors:    Check: kOutOfOrderSequence, kInvalidProducerEpoch, kInvalidTxnState,
//            kTransactionCoordinatorFenced. DecodeSnapshot: kStorage, kUnsupportedVersion. Nothing
//            else fails; an index that is not in order is a bug.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "common/byte_codec.h"
#include "common/ids.h"
#include "common/records/record_batch.h"

namespace garam {

// What a batch is to the transaction of its producer.
enum class TransactionStep : int8_t { kNone, kRecords, kCommit, kAbort };

// What the header of a batch says of its producer; and the record of a marker, which has no
// sequence.
struct ProducerBatch {
  int64_t producer_id = -1;
  int16_t epoch = -1;
  int32_t base_sequence = -1;
  int32_t last_offset_delta = 0;
  Offset base_offset;         // As the leader gave it; Check does not look at it.
  int64_t timestamp_ms = -1;  // The largest of its records.
  TransactionStep step = TransactionStep::kNone;
  // Of a marker; see TransactionMarker. Only Check needs to know whether the epoch is raised.
  bool raises_epoch = false;
  int32_t coordinator_epoch = -1;
  Offset decision_offset{-1};
  // Of a client's batch, for Check alone; see TransactionPermit.
  bool starts_at_zero = false;

  // `batch` is a whole one.
  static ProducerBatch Of(const RecordBatchView& batch);

  bool marker() const {
    return step == TransactionStep::kCommit || step == TransactionStep::kAbort;
  }
  // Whether it has a producer and a sequence, or belongs to a transaction: markers have none, nor
  // have the offsets that a group's coordinator writes in one. Others are of no concern here: Check
  // takes them as new, Apply remembers nothing.
  bool idempotent() const {
    return producer_id >= 0 && last_offset_delta >= 0 &&
           (base_sequence >= 0 || step != TransactionStep::kNone);
  }
};

struct ProducerLimits {
  // Of ids. One more makes room by forgetting the one whose last batch is the oldest in the log, if
  // possible one without an open transaction. This is part of what a log means: every replica does
  // it.
  size_t producers_max = 100'000;
  // Of changes that can be taken back. More uncommitted ones than that only make TruncateTo fail.
  size_t undo_max = 65'536;
};

class ProducerState {
 public:
  // As many requests as an idempotent client may have under way (KIP-98).
  static constexpr size_t kBatchesKept = 5;

  // A batch that is in the log, or on its way there.
  struct Original {
    LogIndex index;  // Its duplicate is answered when this entry is as safe as the acks ask.
    Offset base_offset;
    Offset last_offset;
    int64_t timestamp_ms = -1;

    friend bool operator==(const Original&, const Original&) = default;
  };

  // What DescribeProducers tells of one.
  struct Producer {
    int64_t id = -1;
    int16_t epoch = -1;
    int32_t last_sequence = -1;
    int64_t last_timestamp_ms = -1;
    LogIndex last_index;
    Offset last_offset;
    int32_t coordinator_epoch = -1;  // Of the last marker.
    Offset transaction_start{-1};    // Of the open transaction.

    friend bool operator==(const Producer&, const Producer&) = default;
  };

  // An open transaction.
  struct Open {
    Offset start;
    int16_t epoch = -1;
    // Of the producer's last marker.
    int32_t coordinator_epoch = -1;
    Offset decision_offset{-1};
  };

  explicit ProducerState(ProducerLimits limits = {});

  // What is to be done with a batch that a client sends, as Apache Kafka 4.3 decides it:
  //   nothing               append it: it is the next one, sequence 0 of a newer epoch, the first
  //                         of a producer that is not known, or not idempotent;
  //   an original           it is one of the last kBatchesKept, with the same epoch, first and last
  //                         sequence;
  //   kInvalidProducerEpoch of an older epoch than the last one;
  //   kOutOfOrderSequence   any other sequence: after a gap, an overlap, a duplicate that is older
  //                         than what is kept, a newer epoch that begins above 0, the first of an
  //                         unknown producer above 0 if it `starts_at_zero`;
  //   kInvalidTxnState
  //                         its producer is in a transaction, and it is not of it.
  // Of a marker: nothing, or where the log ended when the transaction had ended already;
  // kInvalidProducerEpoch as above; kTransactionCoordinatorFenced of an older coordinator.
  absl::StatusOr<std::optional<Original>> Check(const ProducerBatch& batch) const;

  // The entry at `index`, above last_index(), is `batch`. What is in the log is the truth: taken as
  // it is, whatever Check would say.
  void Apply(LogIndex index, const ProducerBatch& batch);

  // Whether the entry at `index` is `batch`, and has been applied. False also where that is not
  // known any more.
  bool Has(LogIndex index, const ProducerBatch& batch) const;

  bool Knows(int64_t producer_id) const { return producers_.contains(producer_id); }
  // The last offset that the producer has written, or -1.
  Offset LastOffsetOf(int64_t producer_id) const;
  std::optional<Open> OpenTransactionOf(int64_t producer_id) const;
  // The first offset of the producer's open transaction, if it has that epoch; otherwise -1.
  Offset TransactionStart(int64_t producer_id, int16_t epoch) const;
  bool InTransaction(int64_t producer_id, int16_t epoch) const {
    return TransactionStart(producer_id, epoch) >= Offset(0);
  }

  // The entry at `index`, above last_index(), forgets the producers whose last batch lies below
  // `before`, but for those with an open transaction.
  void Expire(LogIndex index, LogIndex before);

  // Takes back what the entries at `from` and above have done, exactly. False, with nothing done,
  // when that is not known any more: what is committed, what came in a snapshot, more than
  // undo_max changes. Then this must be made again, from a snapshot and the log.
  [[nodiscard]] bool TruncateTo(LogIndex from);

  // What the entries up to `index` have done stays.
  void Committed(LogIndex index);

  // What it was when `through` was the last entry; nothing of that can be taken back. Nothing where
  // TruncateTo(through + 1) would fail. O(n).
  std::optional<ProducerState> AsOf(LogIndex through) const;

  // Every open transaction has ended, and the log does not say so any more. Cannot be taken back.
  void EndTransactions();

  // The state as of the entry `through`, at or above last_index(), with format and checksum.
  std::string EncodeSnapshot(LogIndex through) const;
  // last_index() is then what `through` was. Allocates in proportion to `bytes` only. kStorage when
  // they are damaged or hold more than `limits` allow; kUnsupportedVersion for a newer format.
  static absl::StatusOr<ProducerState> DecodeSnapshot(std::string_view bytes,
                                                      ProducerLimits limits = {});

  // From the one whose last batch is the oldest on. `visit` must not change this.
  void ForEach(absl::FunctionRef<void(const Producer&)> visit) const;

  // Of every batch that is remembered, or will be when changes are taken back: ascending. A log
  // with no other batches of producers makes the same state.
  std::vector<LogIndex> BatchIndexes() const;

  size_t size() const { return producers_.size(); }
  // The least index of a last batch: an Expire up to here forgets nobody. Nothing: nobody can go.
  std::optional<LogIndex> oldest_index() const;
  // No entry above this one has been told, or is taken back again.
  LogIndex last_index() const { return last_index_; }
  // An estimate of what it all takes, containers and undo included.
  size_t memory_bytes() const;

 private:
  struct Batch {
    LogIndex index;
    Offset last_offset;
    int64_t timestamp_ms = -1;
    int32_t base_sequence = -1;
    int32_t last_offset_delta = 0;

    static Batch Of(LogIndex index, const ProducerBatch& batch);
    Offset base_offset() const { return last_offset - last_offset_delta; }
    int32_t last_sequence() const;

    friend bool operator==(const Batch&, const Batch&) = default;
  };

  // The last batches of one producer, never none. A marker that begins an epoch counts as one.
  // Those without a sequence have -1.
  class History {
   public:
    explicit History(int16_t epoch, int32_t coordinator_epoch = -1,
                     Offset transaction_start = Offset(-1), Offset decision_offset = Offset(-1))
        : transaction_start_(transaction_start),
          decision_offset_(decision_offset),
          coordinator_epoch_(coordinator_epoch),
          epoch_(epoch) {}

    int16_t epoch() const { return epoch_; }
    size_t size() const { return size_; }
    // The oldest is 0.
    const Batch& At(size_t i) const { return ring_[(first_ + i) % kBatchesKept]; }
    const Batch& newest() const { return At(size_ - 1); }
    int32_t coordinator_epoch() const { return coordinator_epoch_; }
    // Where the open transaction begins; -1: none is open.
    Offset transaction_start() const { return transaction_start_; }
    bool in_transaction() const { return transaction_start_ >= Offset(0); }
    // Of the last marker that had one; -1: none had.
    Offset decision_offset() const { return decision_offset_; }
    // Whether the marker is of a transaction that has ended here.
    bool HasEnded(const ProducerBatch& marker) const;
    // The oldest format of snapshots that holds all of it.
    uint8_t format() const;

    // `batch` is in the log as `entry`. Gives the batch that had to make room.
    std::optional<Batch> Add(const Batch& entry, const ProducerBatch& batch);
    std::optional<Batch> PushNewest(const Batch& batch);
    void PopNewest();
    void PushOldest(const Batch& batch);
    void EndTransaction() { transaction_start_ = Offset(-1); }

   private:
    std::array<Batch, kBatchesKept> ring_;
    Offset transaction_start_;
    Offset decision_offset_;
    int32_t coordinator_epoch_;
    int16_t epoch_;
    uint8_t first_ = 0;
    uint8_t size_ = 0;
  };

  // How to take back one change: a producer's newest batch, with the one that made room for it; or
  // a whole producer, with what was in its place. `added` is what the entry has, also of a marker.
  struct Undo {
    LogIndex index;
    int64_t producer_id = -1;
    int16_t epoch = -1;
    bool whole = false;
    Batch added;                      // Of index 0: the producer was forgotten.
    Batch dropped;                    // Of index 0: none made room.
    std::unique_ptr<History> before;  // Null: the producer was not known.

    Undo Copy() const;
  };

  static absl::StatusOr<History> TakeHistory(ByteReader& reader, uint8_t format);

  std::vector<std::pair<LogIndex, int64_t>> ByLastBatch() const;
  static absl::StatusOr<std::optional<Original>> CheckMarker(const ProducerBatch& marker,
                                                             const History& history, LogIndex last);
  void SetOrder(int64_t producer_id, const History& history);
  void DropOrder(const History& history);
  void Forget(LogIndex index, int64_t producer_id);
  void Note(Undo undo);
  void ReleaseOldest();
  void TakeBack(Undo undo);

  ProducerLimits limits_;
  absl::flat_hash_map<int64_t, std::unique_ptr<History>> producers_;
  // Each producer without an open transaction, by the index of its last batch.
  absl::btree_map<LogIndex, int64_t> order_;
  std::deque<Undo> undo_;      // In the order of the changes.
  size_t undo_histories_ = 0;  // Of those that have a `before`.
  LogIndex last_index_;
  LogIndex released_;  // The highest index that has a change which can no longer be taken back.
};

}  // namespace garam
