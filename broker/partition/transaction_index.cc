#include "broker/partition/transaction_index.h"

#include <algorithm>
#include <utility>

#include "common/byte_codec.h"
#include "common/crc32c.h"
#include "common/mutation.h"
#include "common/status.h"

namespace garam {
namespace {

constexpr uint8_t kTransactionsFormat = 1;

absl::Status DamagedTransactions() {
  return MakeError(Errc::kStorage, "a snapshot of transactions is damaged");
}

}  // namespace

void TransactionIndex::Apply(LogIndex index, const ProducerBatch& batch) {
  TruncateTo(index);
  if (batch.step == TransactionStep::kNone) return;
  // Only the first records matter here, and the marker behind them.
  const bool changes = batch.step == TransactionStep::kRecords
                           ? at_end_.insert(batch.producer_id).second
                           : at_end_.erase(batch.producer_id) > 0;
  if (changes) waiting_.push_back({index, batch.base_offset, batch.producer_id, batch.step});
}

void TransactionIndex::TruncateTo(LogIndex from) {
  for (; !waiting_.empty() && waiting_.back().index >= from; waiting_.pop_back()) {
    const Change& change = waiting_.back();
    if (change.step == TransactionStep::kRecords) {
      at_end_.erase(change.producer_id);
    } else {
      at_end_.insert(change.producer_id);
    }
  }
}

void TransactionIndex::Committed(LogIndex index) {
  for (; !waiting_.empty() && waiting_.front().index <= index; waiting_.pop_front()) {
    Settle(waiting_.front());
  }
}

void TransactionIndex::Settle(const Change& change) {
  if (change.step == TransactionStep::kRecords) {
    open_.emplace(change.producer_id, change.offset);
    firsts_.emplace(change.offset, Open{change.producer_id, change.index});
    return;
  }
  const auto open = open_.find(change.producer_id);
  const Offset first = open->second;
  open_.erase(open);
  firsts_.erase(first);
  // A replay may meet a marker whose records compaction has already removed.
  if (change.step != TransactionStep::kAbort || change.offset < forgotten_below_) return;
  aborted_.Push({change.producer_id, first, change.offset, StableEnd(change.offset + 1)});
}

void TransactionIndex::EndAll() {
  open_.clear();
  firsts_.clear();
  at_end_.clear();
}

void TransactionIndex::ForgetBelow(Offset offset) {
  if (offset <= forgotten_below_) return;
  forgotten_below_ = offset;
  aborted_.Pop(AbortedBelow(offset));
}

// How many have their marker below `offset`.
size_t TransactionIndex::AbortedBelow(Offset offset) const {
  return aborted_.PartitionPoint(
      [offset](const Aborted& aborted) { return aborted.marker < offset; });
}

Offset TransactionIndex::StableEnd(Offset high_watermark) const {
  if (Mutated(Mutation::kOpenOverlooked) && firsts_.size() == 1) return high_watermark;
  return firsts_.empty() ? high_watermark : std::min(firsts_.begin()->first, high_watermark);
}

std::optional<LogIndex> TransactionIndex::open_from() const {
  if (firsts_.empty()) return std::nullopt;
  return firsts_.begin()->second.index;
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

// A format byte; the open transactions by offset and the aborted ones, each behind their number;
// and the CRC-32C of all that.
std::string TransactionIndex::Encode() const {
  std::string bytes;
  ByteWriter writer(bytes);
  writer.Put(kTransactionsFormat);
  writer.Put(static_cast<uint32_t>(firsts_.size()));
  for (const auto& [first, open] : firsts_) {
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
  if (bytes.size() < sizeof(uint32_t)) return DamagedTransactions();
  ByteReader crc(bytes.substr(bytes.size() - sizeof(uint32_t)));
  bytes.remove_suffix(sizeof(uint32_t));
  if (crc.Get<uint32_t>() != Crc32c(bytes)) return DamagedTransactions();
  ByteReader reader(bytes);
  if (reader.Get<uint8_t>() != kTransactionsFormat) return DamagedTransactions();
  TransactionIndex state;
  for (auto left = reader.Get<uint32_t>(); left > 0 && reader.ok(); --left) {
    const auto producer_id = reader.Get<int64_t>();
    const Offset first(reader.Get<int64_t>());
    const LogIndex index(reader.Get<int64_t>());
    state.open_.emplace(producer_id, first);
    state.firsts_.emplace(first, Open{producer_id, index});
    state.at_end_.insert(producer_id);
  }
  for (auto left = reader.Get<uint32_t>(); left > 0 && reader.ok(); --left) {
    Aborted aborted;
    aborted.producer_id = reader.Get<int64_t>();
    aborted.first = Offset(reader.Get<int64_t>());
    aborted.marker = Offset(reader.Get<int64_t>());
    aborted.stable = Offset(reader.Get<int64_t>());
    state.aborted_.Push(aborted);
  }
  if (!reader.done() || state.open_.size() != state.firsts_.size()) return DamagedTransactions();
  return state;
}

}  // namespace garam
