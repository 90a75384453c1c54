// The idempotent producers of one partition and its transactions, kept equal to its log: makes a
// ProducerState and a TransactionIndex from the last snapshot and the log when the partition opens,
// follows what is appended, truncated and committed, and stores snapshots now and then, so that the
// next start reads little.
//
// Snapshots are rows in the key-value store, s<group>: the term of the entry that they are as of,
// and the states. They are of committed entries; one that does not fit the log is not used. The log
// keeps what the snapshot does not have (Log::KeepFrom), so one is made when it is to begin later:
// what goes may be all that a producer has sent. For the same reason one goes beside a copy of the
// log, as of the last committed entry; whoever has copied the log is ready once it has that
// entry too.
//
// Threads:   the partition's shard.
// Ownership: owned by the partition; shard and replica outlive it. Close before it is destroyed.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/partition/partition.h"
#include "broker/partition/producers/first_sequences.h"
#include "broker/partition/producers/producer_state.h"
#include "broker/partition/producers/transaction_index.h"
#include "common/alarm.h"
#include "common/executor.h"
#include "common/lifetime.h"
#include "common/types/log_entry.h"
#include "storage/kv/kv_store.h"

namespace garam {

class Replica;
class Shard;

class ProducerKeeper {
 public:
  struct Events {
    // Whoever waits for ready() may try again.
    std::function<void()> on_ready;
    // A leader is to append a kExpireProducers with this index.
    std::function<void(LogIndex before)> expire;
    // A leader should roll the active segment, which is damaged and cannot be deleted otherwise.
    std::function<void()> roll;
  };

  ProducerKeeper(Shard& shard, Replica& replica, Events events);
  ~ProducerKeeper();

  // The replica is attached.
  void Start();
  // `closed` runs when nothing of this is under way any more.
  void Close(Task closed);

  // Whether the state is that of the log. Until then nobody can tell new batches from old ones.
  bool ready() const { return ready_; }
  // Whether damage in the log keeps the state from becoming ready.
  bool is_damaged() const { return is_damaged_; }
  // As ProducerState's, only when ready. kThrottled: too many transactions. Also
  // kOutOfOrderSequence for a batch of an unknown producer that would overtake an earlier one (see
  // FirstSequences).
  absl::StatusOr<std::optional<ProducerState::Original>> Check(const ProducerBatch& batch) const;
  const ProducerState& state() const { return state_; }
  // Of what is committed.
  const TransactionIndex& transactions() const { return transactions_; }
  // Where reads end. Until this is ready nothing is known to be stable.
  Offset EndFor(Isolation isolation, Offset high_watermark) const;

  // A client's batch has arrived. To be called before anything can refuse it, on followers too.
  void OnArrived(const ProducerIdentity& producer, int32_t base_sequence);
  // The leader has proposed `batch` at `index`.
  void OnProposed(LogIndex index, const ProducerBatch& batch);
  // As ReplicaEvents says.
  void OnAppended(const std::vector<LogEntry>& entries);
  void OnTruncated(LogIndex from);
  void OnCommitted(LogIndex commit);
  void OnInstalled();
  // Compaction has taken the aborted records below `clean` out.
  void OnCompacted(Offset clean) { transactions_.ForgetBelow(clean); }
  // This replica leads and knows the commit index. No entry need be appended or committed for that.
  void OnLeaderConfirmed();
  // What was proposed and never reached the log is nobody's.
  void OnLeadershipEnd();

  // The row that goes beside a copy; "" when there is none. kLeaderNotReady: soon.
  absl::StatusOr<std::string> RowForCopy() const;
  // Stores such a row of another replica, before its log takes the place of this one.
  void Keep(std::string row, absl::AnyInvocable<void(const absl::Status&) &&> done);

  // Of the row of `group`, for whoever removes its log.
  static std::string RowKey(RaftGroupId group);

 private:
  // A row before it is encoded. The pool does that, for there may be a million aborted
  // transactions.
  struct Snapshot {
    LogIndex through;
    Term term;
    std::string producers;
    TransactionIndex transactions;

    std::string EncodeRow() const;
  };
  struct Row {
    Term term;
    ProducerState state;
    TransactionIndex transactions;
  };

  // The commit index had reached `commit` by `last_ms`. Commits since `first_ms` share the mark.
  struct Mark {
    int64_t first_ms;
    int64_t last_ms;
    LogIndex commit;
  };

  void Restart();
  static absl::StatusOr<std::optional<Row>> LoadRow(storage::KvStore& kv, RaftGroupId group);
  void OnLoaded(uint64_t restart, absl::StatusOr<std::optional<Row>> row);
  void TakeRow(Row row);
  void Replay();
  void OnReplayed(uint64_t restart, absl::StatusOr<std::vector<LogEntry>> entries);
  void EndCleanedTransactions(LogIndex index);
  void OnDamaged();
  void KeepLogFrom(LogIndex index);
  void ReplayLater(Duration delay);
  bool Apply(const LogEntry& entry);
  bool KeepAsOf(const LogEntry& entry);
  bool SnapshotIsDue() const;
  void Follow(LogIndex commit);
  Snapshot MakeSnapshot(const ProducerState& state, LogIndex through) const;
  void MaybeSave();
  void Save(Snapshot snapshot);
  void OnStored(LogIndex through);
  void Store(absl::AnyInvocable<std::string() &&> encode, bool sync,
             absl::AnyInvocable<void(const absl::Status&) &&> done);
  static absl::StatusOr<Row> DecodeRow(std::string_view bytes);
  void MaybeExpire();
  void OneLess();

  Shard& shard_;
  Replica& replica_;
  const Events events_;
  ProducerState state_;
  TransactionIndex transactions_;
  FirstSequences first_sequences_;
  bool ready_ = false;
  uint64_t restarts_ = 0;             // What belongs to an older one is ignored.
  LogIndex next_;                     // The first entry that is not in the state; while not ready.
  LogIndex row_through_;              // The stored row is as of this one; 0 without a row.
  std::optional<LogIndex> awaited_;   // It is as of this one, which is still to come.
  size_t bytes_ = 0;                  // Of batches since the last snapshot,
  int rolls_ = 0;                     // and segments.
  std::optional<Snapshot> snapshot_;  // Until it is committed.
  bool saving_ = false;
  // When the commit index was where: tells how old what lies below is.
  std::deque<Mark> marks_;
  Alarm expiry_;          // For a partition without commits.
  size_t under_way_ = 0;  // Jobs of the pool.
  Task closed_;
  bool closing_ = false;
  bool is_damaged_ = false;
  bool is_damage_logged_ = false;
  TimerId retry_timer_ = kNoTimer;
  Lifetime lifetime_;
};

}  // namespace garam
