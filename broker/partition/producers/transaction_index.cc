#include "broker/partition/producers/transaction_index.h"

#include <algorithm>
#include <utility>

#include "common/byte_codec.h"
#include "common/check.h"
#include "common/crc32c.h"
#include "common/mutation.h"
#include "common/status.h"

namespace garam {
namespace {

constexpr uint8_t kTransactionsFormat = 1;

absl::Status CorruptTransactionIndex() {
  return MakeError(Errc::kStorage, "the transaction index snapshot is corrupt");
}

}  // namespace

void TransactionIndex::Apply(LogIndex index, const ProducerBatch& batch) {
  TruncateTo(index);
  if (batch.step == TransactionStep::kNone) return;
  // Only a transaction's first batch and its marker change the index.
  const bool changes = batch.step == TransactionStep::kRecords
                           ? open_at_log_end_.insert(batch.producer_id).second
                           : open_at_log_end_.erase(batch.producer_id) > 0;
  if (changes) uncommitted_.push_back({index, batch.base_offset, batch.producer_id, batch.step});
}

void TransactionIndex::TruncateTo(LogIndex from) {
  for (; !uncommitted_.empty() && uncommitted_.back().index >= from; uncommitted_.pop_back()) {
    const Change& change = uncommitted_.back();
    if (change.step == TransactionStep::kRecords) {
      open_at_log_end_.erase(change.producer_id);
    } else {
      open_at_log_end_.insert(change.producer_id);
    }
  }
}

void TransactionIndex::Committed(LogIndex index) {
  for (; !uncommitted_.empty() && uncommitted_.front().index <= index; uncommitted_.pop_front()) {
    CommitChange(uncommitted_.front());
  }
}

void TransactionIndex::CommitChange(const Change& change) {
  if (change.step == TransactionStep::kRecords) {
    const bool inserted = open_.emplace(change.producer_id, change.offset).second;
    GARAM_CHECK(inserted, "producer {} opens a second transaction", change.producer_id);
    open_by_offset_.emplace(change.offset, Open{change.producer_id, change.index});
    return;
  }
  const auto open = open_.find(change.producer_id);
  GARAM_CHECK(open != open_.end(), "producer {} has no open transaction", change.producer_id);
  const Offset first = open->second;
  open_.erase(open);
  open_by_offset_.erase(first);
  // A replay may meet a marker whose records compaction has already removed.
  if (change.step != TransactionStep::kAbort || change.offset < forgotten_below_) return;
  aborted_.Push({change.producer_id, first, change.offset, LastStableOffset(change.offset + 1)});
}

void TransactionIndex::EndAll() {
  GARAM_CHECK(uncommitted_.empty(), "{} changes are uncommitted", uncommitted_.size());
  open_.clear();
  open_by_offset_.clear();
  open_at_log_end_.clear();
}

void TransactionIndex::ForgetBelow(Offset offset) {
  if (offset <= forgotten_below_) return;
  forgotten_below_ = offset;
  aborted_.Pop(AbortedBelow(offset));
}

// The number of aborted transactions whose marker is below `offset`.
size_t TransactionIndex::AbortedBelow(Offset offset) const {
  return aborted_.PartitionPoint(
      [offset](const Aborted& aborted) { return aborted.marker < offset; });
}

Offset TransactionIndex::LastStableOffset(Offset high_watermark) const {
  if (Mutated(Mutation::kOpenOverlooked) && open_by_offset_.size() == 1) return high_watermark;
  return open_by_offset_.empty() ? high_watermark
                                 : std::min(open_by_offset_.begin()->first, high_watermark);
}

std::optional<LogIndex> TransactionIndex::open_from() const {
  if (open_by_offset_.empty()) return std::nullopt;
  return open_by_offset_.begin()->second.index;
}

std::vector<AbortedTransaction> TransactionIndex::AbortedIn(Offset from, Offset end) const {
  std::vector<AbortedTransaction> found;
  for (size_t i = AbortedBelow(from); i < aborted_.size(); ++i) {
    const Aborted& aborted = aborted_[i];
    if (aborted.first < end) found.push_back({aborted.producer_id, aborted.first, aborted.marker});
    if (aborted.stable >= end) break;
  }
  return found;
}

TransactionIndex TransactionIndex::AsOf(LogIndex through) const {
  TransactionIndex state = *this;
  state.TruncateTo(through + 1);
  state.Committed(through);
  return state;
}

// The format: a version byte; the count and list of open transactions, by offset; the count and
// list of aborted ones; the CRC-32C of all preceding bytes.
std::string TransactionIndex::Encode() const {
  std::string bytes;
  ByteWriter writer(bytes);
  writer.Put(kTransactionsFormat);
  writer.Put(static_cast<uint32_t>(open_by_offset_.size()));
  for (const auto& [first, open] : open_by_offset_) {
    writer.Put(open.producer_id);
    writer.Put(first.value());
    writer.Put(open.index.value());
  }
  writer.Put(static_cast<uint32_t>(aborted_.size()));
  for (size_t i = 0; i < aborted_.size(); ++i) {
    const Aborted& aborted = aborted_[i];
    writer.Put(aborted.producer_id);
    writer.Put(aborted.first.value());
    writer.Put(aborted.marker.value());
    writer.Put(aborted.stable.value());
  }
  writer.Put(Crc32c(bytes));
  return bytes;
}

absl::StatusOr<TransactionIndex> TransactionIndex::Decode(std::string_view bytes) {
  if (bytes.size() < sizeof(uint32_t)) return CorruptTransactionIndex();
  ByteReader crc(bytes.substr(bytes.size() - sizeof(uint32_t)));
  bytes.remove_suffix(sizeof(uint32_t));
  if (crc.Get<uint32_t>() != Crc32c(bytes)) return CorruptTransactionIndex();
  ByteReader reader(bytes);
  if (reader.Get<uint8_t>() != kTransactionsFormat) return CorruptTransactionIndex();
  TransactionIndex state;
  for (auto left = reader.Get<uint32_t>(); left > 0 && reader.ok(); --left) {
    const auto producer_id = reader.Get<int64_t>();
    const Offset first(reader.Get<int64_t>());
    const LogIndex index(reader.Get<int64_t>());
    state.open_.emplace(producer_id, first);
    state.open_by_offset_.emplace(first, Open{producer_id, index});
    state.open_at_log_end_.insert(producer_id);
  }
  for (auto left = reader.Get<uint32_t>(); left > 0 && reader.ok(); --left) {
    Aborted aborted;
    aborted.producer_id = reader.Get<int64_t>();
    aborted.first = Offset(reader.Get<int64_t>());
    aborted.marker = Offset(reader.Get<int64_t>());
    aborted.stable = Offset(reader.Get<int64_t>());
    state.aborted_.Push(aborted);
  }
  if (!reader.done() || state.open_.size() != state.open_by_offset_.size())
    return CorruptTransactionIndex();
  return state;
}

}  // namespace garam
