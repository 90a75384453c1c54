// One partition on this broker, as Kafka's clients see it. Assigns offsets, answers produces when
// they are as safe as their acks ask, serves reads up to the high watermark, and wakes fetches.
//
// Threads:   the partition's shard, but for the identity and config(): any thread.
// Ownership: held by shared_ptr, for the partition may be deleted while a caller waits.
// Errors:    kNotLeader if the leadership is lost, kUnknownTopic if the partition is deleted. Every
//            completion is called exactly once, on the shard.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "broker/config/topic_config.h"
#include "common/bytes.h"
#include "common/clock.h"
#include "common/ids.h"
#include "common/types/transaction.h"
#include "common/types/transaction_permit.h"
#include "common/uuid.h"
#include "storage/log/segment_range.h"

namespace garam {

class GroupCoordinator;
class Replica;
class TransactionCoordinator;

enum class Acks { kNone = 0, kLeader = 1, kAll = -1 };

struct ProduceResult {
  Offset base_offset;
  int64_t log_append_time_ms = -1;  // -1 for CreateTime.
  Offset log_start_offset;
};
using ProduceDone = absl::AnyInvocable<void(absl::StatusOr<ProduceResult>) &&>;

// The leader, as far as this broker knows. Clients are told it with an error (KIP-951).
struct LeaderHint {
  NodeId leader = kNoNode;
  Term epoch;
};

struct DivergingEpoch {
  Term epoch;
  Offset end_offset;
};

// Whether transactions count that are open or were aborted.
enum class Isolation { kReadUncommitted, kReadCommitted };

struct ReadSpec {
  Offset from;
  // kReadCommitted: up to the last stable offset, and with the aborted transactions.
  Isolation isolation = Isolation::kReadUncommitted;
  std::optional<Term> current_leader_epoch;  // The leader epoch that the client knows, if it says.
  std::optional<Term> last_fetched_epoch;    // For the divergence check of KIP-595, likewise.
  size_t bytes_max = 0;
  bool first_batch_whole = true;  // KIP-74: return the first batch even above bytes_max.
  // Brokers near the client (KIP-392). The leader may send the client to one of them, which serves
  // it as a follower. Null: only the leader serves it.
  std::shared_ptr<const std::set<NodeId>> nearby{};
  bool accepts_range = false;  // See ReadResult::range.
  bool may_repeat = false;     // The reader may use only some records, and ask for the rest again.
};

// What a read would find, without I/O.
struct ReadForecast {
  size_t bytes = 0;     // Estimated from the index for batches that are not in memory.
  bool urgent = false;  // Answer now: waiting for more records would change nothing.
  // The records are in the object store, and not in memory yet. Watchers get kRecount once they
  // are.
  bool is_downloading = false;
};

struct ReadResult {
  Offset high_watermark;
  Offset last_stable_offset{-1};  // -1: a new leader does not know it yet.
  Offset log_start_offset;
  std::optional<DivergingEpoch> diverging;
  NodeId read_from = kNoNode;  // The client is to read from this broker instead.
  std::vector<Bytes> batches;  // Whole batches, in order, below the high watermark.
  // Replaces `batches` in a large read that accepts it.
  std::shared_ptr<const storage::SegmentRange> range;
  size_t bytes = 0;
  // For kReadCommitted: those that have records in the result.
  std::vector<AbortedTransaction> aborted;
};

// What ListOffsets' negative timestamps ask for.
enum class SpecialOffset {
  kLatest,
  kEarliest,
  kMaxTimestamp,
  kEarliestLocal,
  kLatestTiered,
  kEarliestPendingUpload,
};

struct FoundOffset {
  Offset offset{-1};
  int64_t timestamp_ms = -1;
  Term leader_epoch{-1};
};

struct EpochEnd {
  Term epoch{-1};
  Offset end_offset{-1};
  friend bool operator==(const EpochEnd&, const EpochEnd&) = default;
};

// What this broker's replica has on its disk.
struct LogSize {
  int64_t bytes = 0;
  int64_t lag_offsets = 0;  // Behind the high watermark.
};

// An idempotent producer that the partition remembers.
struct ActiveProducer {
  int64_t id = -1;
  int16_t epoch = -1;
  int32_t last_sequence = -1;
  int64_t last_timestamp_ms = -1;
  int32_t coordinator_epoch = -1;  // Of the last marker.
  Offset transaction_start{-1};    // Of the open transaction.
  friend bool operator==(const ActiveProducer&, const ActiveProducer&) = default;
};

class Partition {
 public:
  virtual ~Partition() = default;

  // Identity: any thread.
  virtual const TopicId& topic_id() const = 0;
  virtual const std::string& topic() const = 0;
  virtual int32_t index() const = 0;
  virtual RaftGroupId group() const = 0;
  virtual size_t shard() const = 0;
  // A snapshot; any thread.
  virtual std::shared_ptr<const TopicConfig> config() const = 0;

  // Whether the partition has lost its majority, and this replica serves reads only. Any thread.
  virtual bool read_only() const { return false; }

  // Calls `done` at once, unless this replica has been elected and its coordinator does not lead
  // yet. Such calls wait in their order, and fail with kCoordinatorLoading if that takes long.
  virtual void AwaitCoordinator(absl::AnyInvocable<void(absl::Status) &&> done) {
    std::move(done)(absl::OkStatus());
  }
  // Lets `work` use the coordinator of the groups whose names hash to this partition. False if this
  // is no partition of __consumer_offsets.
  virtual bool WithGroups(const std::function<void(GroupCoordinator&)>& /*work*/) { return false; }
  // The same for transactional ids, and __transaction_state.
  virtual bool WithTransactions(const std::function<void(TransactionCoordinator&)>& /*work*/) {
    return false;
  }

  // Appends one batch that `ValidateBatch` let through. The partition writes the base offset and
  // the leader epoch into `batch`: nobody else may read these bytes until `done`. When the call
  // returns, the batch's place after earlier ones is fixed. For kNone, `done` comes as soon as the
  // batch is proposed. That may take long if followers are far behind, so the caller bounds what is
  // under way.
  virtual void Produce(Bytes batch, Acks acks, MonoTime deadline, ProduceDone done) = 0;
  // The same for a batch of a transaction, with the permit that EnterTransaction gave its request.
  virtual void ProduceInTransaction(const TransactionPermit& permit, Bytes batch, Acks acks,
                                    MonoTime deadline, ProduceDone done) = 0;
  // Appends a batch that CheckRestoredBatch (common/records/restore.h) has accepted at its own base
  // offset, as Produce does with Acks::kAll. If the log already has the batch's offsets, nothing is
  // appended. kPolicyViolation unless the topic is being restored; kOffsetOutOfRange if the batch
  // does not continue the log.
  virtual void Restore(Bytes batch, MonoTime deadline, ProduceDone done) = 0;

  // Ends the producer's transaction here. `done` once that is committed, also when the same marker
  // came before. kInvalidProducerEpoch, kTransactionCoordinatorFenced: the marker is too old.
  virtual void EndTransaction(const TransactionMarker& marker, MonoTime deadline,
                              absl::AnyInvocable<void(absl::Status) &&> done) = 0;
  // Whether the producer has written records of a transaction that no marker has ended. Only a
  // leader knows all of them.
  virtual bool HasOpenTransaction(int64_t producer_id, int16_t epoch) const = 0;
  // A request is about to write records of the producer's transaction, from `base_sequence` on (-1:
  // they have no sequence). Unless the permit is open(), the request must ask the transaction's
  // coordinator first. The records are refused with a retriable error if a marker comes after this
  // call, or if the leadership ends before they open the transaction.
  virtual TransactionPermit EnterTransaction(const ProducerIdentity& producer,
                                             int32_t base_sequence) = 0;

  // Whether this replica still leads, by the word of a majority that is asked now: then nothing
  // that is known here is outdated. kNotLeader, kTimedOut.
  virtual void ConfirmLeader(MonoTime /*deadline*/,
                             absl::AnyInvocable<void(absl::Status) &&> done) {
    std::move(done)(absl::OkStatus());
  }

  // Does not wait for records. `done` may be called before Read returns.
  virtual void Read(ReadSpec spec,
                    absl::AnyInvocable<void(absl::StatusOr<ReadResult>) &&> done) = 0;

  // What Read would find. Errors as Read's.
  virtual absl::StatusOr<ReadForecast> Forecast(const ReadSpec& spec) const = 0;

  // Calls `wake` each time that the high watermark moves, the leadership changes or the partition
  // is deleted, until Unwatch. `bytes` is how much became visible, 0 if it is not about records.
  // With kRecount, only Forecast can tell whether the watcher's records have become readable.
  static constexpr size_t kRecount = std::numeric_limits<size_t>::max();
  using WatchId = uint64_t;
  virtual WatchId Watch(std::function<void(size_t bytes)> wake) = 0;
  virtual void Unwatch(WatchId id) = 0;

  // For kReadCommitted the last stable offset is the end.
  virtual void FindSpecial(SpecialOffset which, Isolation isolation,
                           std::optional<Term> current_leader_epoch,
                           absl::AnyInvocable<void(absl::StatusOr<FoundOffset>) &&> done) = 0;
  // The first record at or after `timestamp_ms`; offset -1 if there is none.
  virtual void FindByTimestamp(int64_t timestamp_ms, Isolation isolation,
                               std::optional<Term> current_leader_epoch,
                               absl::AnyInvocable<void(absl::StatusOr<FoundOffset>) &&> done) = 0;
  virtual LogSize Size() const = 0;  // Of followers too.
  // By the age of their last batch, the oldest first. Of followers too. kNotLeader while they are
  // still being read from the log: ask again.
  virtual absl::StatusOr<std::vector<ActiveProducer>> Producers() const = 0;
  // Drops the records below `before`; kHighWatermark: all that are visible. `done` gets the log
  // start once the deletion is committed. It is no error if they are gone already.
  // kOffsetOutOfRange.
  static constexpr Offset kHighWatermark{-1};
  virtual void DeleteRecords(Offset before, MonoTime deadline,
                             absl::AnyInvocable<void(absl::StatusOr<Offset>) &&> done) = 0;
  // Where the epoch ended, or the last one before it (KIP-101). -1 twice for a future epoch.
  virtual absl::StatusOr<EpochEnd> EndOfEpoch(Term epoch,
                                              std::optional<Term> current_leader_epoch) const = 0;
};

}  // namespace garam
