#include "coordinator/transactions/transaction_store.h"

#include <algorithm>

#include "common/status.h"
#include "coordinator/transactions/transaction_records.h"

namespace garam {
namespace {

// The memory overhead of an id and of a partition in addition to its name, mostly map nodes.
constexpr size_t kTransactionalIdBytes = 200;
constexpr size_t kTransactionPartitionBytes = 80;
// New ids and large transactions must leave an eighth of the memory free for active clients.
constexpr size_t kReservedMemoryDivisor = 8;
constexpr size_t kLargeTransactionBytes = 64 << 10;

template <class Partitions>
size_t BytesOf(const Partitions& partitions) {
  size_t bytes = 0;
  for (const auto& [topic, index] : partitions) bytes += kTransactionPartitionBytes + topic.size();
  return bytes;
}

size_t BytesOfId(const std::string& id) { return kTransactionalIdBytes + id.size(); }

// `before` is the id's last applied state, or null. Compaction may have removed an abort below
// `contiguous_from`.
Offset NoAbortAfter(const TransactionState* before, const TransactionState& state,
                    Offset contiguous_from) {
  const bool follows = before != nullptr && before->logged_at >= contiguous_from;
  const bool is_new_epoch =
      state.previous_producer_id == -1 || (follows && before->producer != state.producer);
  if (state.status == TransactionStatus::kEmpty && is_new_epoch) return Offset(-1);
  return follows && state.status != TransactionStatus::kPrepareAbort ? before->no_abort_after
                                                                     : state.logged_at;
}

}  // namespace

absl::StatusOr<std::optional<std::string>> TransactionStore::Apply(const KeyedRecord& record) {
  ASSIGN_OR_RETURN(std::optional<std::string> id, ParseTransactionKey(record.key));
  if (!id) return id;
  if (record.offset != applied_end_) contiguous_from_ = record.offset;
  std::optional<TransactionState> state;
  if (record.value) {
    ASSIGN_OR_RETURN(state, ParseTransactionState(*record.value));
    state->logged_at = record.offset;
    state->no_abort_after = NoAbortAfter(Find(*id), *state, contiguous_from_);
  }
  applied_end_ = record.offset + 1;
  NoteLeaderEpochs(*id, state ? &*state : nullptr);
  if (const auto before = states_.find(*id); before != states_.end()) {
    id_bytes_ -= BytesOfId(*id);
    partition_bytes_ -= BytesOf(before->second.partitions);
    states_.erase(before);
  }
  if (state) {
    id_bytes_ += BytesOfId(*id);
    partition_bytes_ += BytesOf(state->partitions);
    states_.emplace(*id, *std::move(state));
  }
  Charge();
  return id;
}

void TransactionStore::Clear() {
  states_.clear();
  leader_epochs_.clear();
  id_bytes_ = partition_bytes_ = 0;
  Charge();
}

// The log may hold more ids than this broker would have admitted: other leaders admitted them, or
// the budget was larger then. That excess is not charged, or it would stop every other client.
void TransactionStore::Charge() {
  size_t ids = id_bytes_;
  if (env_.id_memory != nullptr) {
    ids = std::min(ids, id_charge_.bytes() + env_.id_memory->free_bytes());
    id_charge_ = env_.id_memory->ChargeAnyway(ids, std::move(id_charge_));
  }
  if (env_.memory == nullptr) return;
  charge_ = env_.memory->ChargeAnyway(ids + partition_bytes_, std::move(charge_));
}

const TransactionState* TransactionStore::Find(const std::string& id) const {
  const auto found = states_.find(id);
  return found == states_.end() ? nullptr : &found->second;
}

absl::Status TransactionStore::CheckNewId(const std::string& id) const {
  if (states_.size() >= env_.ids_max) {
    return MakeError(Errc::kPolicyViolation,
                     "the number of transactional ids has reached garam.transactional.ids.max");
  }
  if (env_.id_memory != nullptr && !env_.id_memory->Fits(BytesOfId(id))) {
    return MakeError(Errc::kPolicyViolation,
                     "the broker has no more memory for transactional ids: lower "
                     "transactional.id.expiration.ms, or raise garam.memory.budget.bytes");
  }
  return CheckMemory(BytesOfId(id), /*leaves_reserve=*/true);
}

absl::Status TransactionStore::CheckNewPartitions(const std::vector<TopicPartition>& added,
                                                  const TransactionState& next) const {
  const bool is_large = BytesOf(next.partitions) > kLargeTransactionBytes;
  return CheckMemory(BytesOf(added), /*leaves_reserve=*/is_large);
}

absl::Status TransactionStore::CheckMemory(size_t bytes, bool leaves_reserve) const {
  if (env_.memory == nullptr) return absl::OkStatus();
  if (leaves_reserve) bytes += env_.memory->bytes_max() / kReservedMemoryDivisor;
  if (env_.memory->Fits(bytes)) return absl::OkStatus();
  return MakeError(Errc::kPolicyViolation,
                   "the broker has no more memory for transactions: raise "
                   "garam.memory.budget.bytes");
}

// `state` is about to replace the id's committed state. Known epochs of the same transaction stay.
void TransactionStore::NoteLeaderEpochs(const std::string& id, const TransactionState* state) {
  if (state == nullptr || state->status != TransactionStatus::kOngoing) {
    leader_epochs_.erase(id);
    return;
  }
  std::vector<Term>& epochs = leader_epochs_[id];
  std::vector<Term> known = std::exchange(epochs, {});
  const TransactionState& before = known.empty() ? *state : states_.at(id);
  if (before.started_ms != state->started_ms) known.clear();
  auto old = before.partitions.begin();
  auto old_epoch = known.begin();
  for (const TopicPartition& partition : state->partitions) {
    Term epoch(0);
    if (old_epoch != known.end() && *old == partition) {
      epoch = *old_epoch++;
      ++old;
    }
    epochs.push_back(epoch == Term(0) ? env_.leader_epoch_of(partition) : epoch);
  }
}

void TransactionStore::RefreshLeaderEpochs() {
  for (const auto& [id, state] : states_) NoteLeaderEpochs(id, &state);
}

bool TransactionStore::MayHaveLostRecords(const std::string& id) const {
  const auto found = leader_epochs_.find(id);
  if (found == leader_epochs_.end()) return false;
  auto epoch = found->second.begin();
  for (const TopicPartition& partition : states_.at(id).partitions) {
    if (env_.may_have_lost_since(partition, *epoch++)) return true;
  }
  return false;
}

}  // namespace garam
