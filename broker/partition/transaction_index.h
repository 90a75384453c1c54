// What readers of one partition need to know of its transactions (docs/design/transactions.md): up
// to where each one has ended, and which were aborted.
//
// A pure function of the log, like ProducerState, which decides what a leader appends. What readers
// see depends on committed entries only. Those above wait in a list, from which a truncation takes
// them.
//
// Who calls what, in log order: Apply for each batch of a transaction that the log was given;
// TruncateTo when entries are truncated; Committed when the commit index moves; ForgetBelow when
// the log begins later, or aborted records have been compacted away.
//
// Costs:     Apply and Committed are O(log n) in the open transactions; AbortedIn in the aborted
//            ones, and in what it gives. A copy, and AsOf, share the aborted ones with the
//            original. Encode and Decode go through all of them.
// Memory:    about 100 bytes an open transaction, 32 an aborted one. A leader begins no transaction
//            while IsFull.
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
#include "broker/partition/chunked_queue.h"
#include "broker/partition/producer_state.h"
#include "common/ids.h"
#include "common/transaction.h"

namespace garam {

class TransactionIndex {
 public:
  // The entry at `index` is `batch`. Whatever was there, and above, is gone.
  void Apply(LogIndex index, const ProducerBatch& batch);
  // The entries at `from` and above are gone. None of them was committed.
  void TruncateTo(LogIndex from);
  // The entries up to `index` stay.
  void Committed(LogIndex index);
  // Every open transaction has ended, and the log does not say so any more. All is committed.
  void EndAll();
  // Nothing below `offset` is aborted, as far as the log still has it.
  void ForgetBelow(Offset offset);

  // The last stable offset: no record below it belongs to an open transaction.
  Offset StableEnd(Offset high_watermark) const;
  // The first entry of the oldest open transaction.
  std::optional<LogIndex> open_from() const;
  // Those that have records in [from, end), by the offset of their markers.
  std::vector<AbortedTransaction> AbortedIn(Offset from, Offset end) const;
  // The highest offset that ForgetBelow had: what AbortedIn says below it is not complete.
  Offset forgotten_below() const { return forgotten_below_; }
  bool IsFull(const TransactionLimits& limits) const {
    return at_end_.size() >= limits.open_max || aborted_.size() >= limits.aborted_max;
  }
  size_t aborted_count() const { return aborted_.size(); }
  // Of the whole log: nothing is open or was aborted, and nothing waits to be committed.
  bool empty() const { return open_.empty() && aborted_.empty() && waiting_.empty(); }

  // What it was when `through` was the last entry, with nothing left to be truncated. Not below
  // what is committed.
  TransactionIndex AsOf(LogIndex through) const;
  // What is committed, with format and checksum.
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
    Offset stable;  // No transaction that ended later begins below.
  };

  void Settle(const Change& change);
  size_t AbortedBelow(Offset offset) const;

  absl::flat_hash_map<int64_t, Offset> open_;  // By producer, where its transaction begins.
  absl::btree_map<Offset, Open> firsts_;       // The same by offset.
  ChunkedQueue<Aborted> aborted_;              // In the order of their markers.
  std::deque<Change> waiting_;                 // Not committed.
  absl::flat_hash_set<int64_t> at_end_;        // Producers with one open at the end of the log.
  Offset forgotten_below_;
};

}  // namespace garam
