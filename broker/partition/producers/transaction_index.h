// The transaction state that read_committed fetches need in one partition
// (docs/design/transactions.md): the last stable offset and the aborted transactions.
//
// Like ProducerState, the index is a pure function of the log. Queries reflect committed entries
// only. Changes from uncommitted entries wait in a queue, from which a truncation removes them.
//
// The owner calls, in log order: Apply for each appended transactional batch or marker; TruncateTo
// when entries are truncated; Committed when the commit index advances; ForgetBelow when the log
// start offset advances or compaction has removed aborted records.
//
// Costs:     Apply and Committed are O(log n) in the open transactions. AbortedIn is O(log n) in
//            the aborted ones, plus those it scans. A copy, including AsOf, shares the aborted
//            transactions with the original. Encode and Decode are O(n).
// Memory:    about 100 bytes per open transaction and 32 per aborted one. A leader accepts no new
//            transaction while IsFull.
// Threads:   the partition's shard; a copy may go to another thread.
// Errors:    Decode: kStorage.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/status/statusor.h"
#include "broker/partition/producers/chunked_queue.h"
#include "broker/partition/producers/producer_state.h"
#include "common/ids.h"
#include "common/types/transaction.h"

namespace garam {

class TransactionIndex {
 public:
  // Applies `batch` as the entry at `index`. It replaces any entries at or above `index`.
  void Apply(LogIndex index, const ProducerBatch& batch);
  // Reverts the entries at `from` and above, which must be uncommitted.
  void TruncateTo(LogIndex from);
  // Makes the entries up to `index` visible to queries.
  void Committed(LogIndex index);
  // Ends all open transactions, because compaction has removed their markers. All applied entries
  // must be committed.
  void EndAll();
  // Drops the aborted transactions whose markers are below `offset`. The log must have no aborted
  // records left below it.
  void ForgetBelow(Offset offset);

  // The last stable offset: no record below it belongs to an open transaction.
  Offset LastStableOffset(Offset high_watermark) const;
  // The index of the first entry of the oldest open transaction.
  std::optional<LogIndex> open_from() const;
  // The aborted transactions that overlap [from, end), ordered by the offsets of their markers.
  std::vector<AbortedTransaction> AbortedIn(Offset from, Offset end) const;
  // The highest offset passed to ForgetBelow. AbortedIn is incomplete below it.
  Offset forgotten_below() const { return forgotten_below_; }
  bool IsFull(const TransactionLimits& limits) const {
    return open_at_log_end_.size() >= limits.open_max || aborted_.size() >= limits.aborted_max;
  }
  size_t aborted_count() const { return aborted_.size(); }
  // Whether there are no open transactions, no aborted ones, and no uncommitted changes.
  bool empty() const { return open_.empty() && aborted_.empty() && uncommitted_.empty(); }

  // Returns a copy as of the entry `through`, with all changes up to it committed. `through` must
  // not be below the commit index.
  TransactionIndex AsOf(LogIndex through) const;
  // Encodes the committed state, with a format version and a checksum.
  std::string Encode() const;
  static absl::StatusOr<TransactionIndex> Decode(std::string_view bytes);

 private:
  // A transaction begins or ends.
  struct Change {
    LogIndex index;
    Offset offset;
    int64_t producer_id;
    TransactionStep step;
  };
  struct Open {
    int64_t producer_id;
    LogIndex index;
  };
  struct Aborted {
    int64_t producer_id;
    Offset first;
    Offset marker;
    Offset stable;  // No transaction that ends later begins below this offset.
  };

  void CommitChange(const Change& change);
  size_t AbortedBelow(Offset offset) const;

  absl::flat_hash_map<int64_t, Offset> open_;     // First offsets, by producer id.
  absl::btree_map<Offset, Open> open_by_offset_;  // The same transactions, by first offset.
  ChunkedQueue<Aborted> aborted_;                 // In the order of their markers.
  std::deque<Change> uncommitted_;                // In log order.
  // Producers with an open transaction, counting uncommitted entries.
  absl::flat_hash_set<int64_t> open_at_log_end_;
  Offset forgotten_below_;
};

}  // namespace garam
