#include "broker/partition/producers/producer_state.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/check.h"
#include "common/crc32c.h"
#include "common/mutation.h"
#include "common/records/sequence.h"
#include "common/records/transaction_marker.h"
#include "common/status.h"

namespace garam {
namespace {

// The oldest one that holds the state is written, so that older builds read what they can.
constexpr uint8_t kPlainFormat = 1;
constexpr uint8_t kMarkersFormat = 2;
constexpr uint8_t kDecisionsFormat = 3;
constexpr size_t kStateHeadBytes = sizeof(uint8_t) + sizeof(int64_t) + sizeof(uint32_t);
constexpr size_t kStateProducerBytes = sizeof(int64_t) + sizeof(int16_t) + sizeof(uint8_t);
constexpr size_t kBatchBytes = 3 * sizeof(int64_t) + 2 * sizeof(int32_t);

// Estimates of what containers take beside their elements.
constexpr size_t kHeapBlockBytes = 8;
constexpr size_t kOrderBytes = 32;

absl::Status Damaged(std::string_view what) {
  return MakeError(Errc::kStorage, absl::StrCat("the producer snapshot is corrupt: ",
                                                absl::string_view(what.data(), what.size())));
}

absl::Status OldEpoch(const ProducerBatch& batch, int16_t epoch) {
  return MakeError(Errc::kInvalidProducerEpoch,
                   absl::StrCat("epoch ", batch.epoch, " of producer ", batch.producer_id,
                                " is older than its current epoch ", epoch));
}

absl::Status OutOfOrder(const ProducerBatch& batch, int32_t expected) {
  return MakeError(
      Errc::kOutOfOrderSequence,
      absl::StrCat("sequence ", batch.base_sequence, " of producer ", batch.producer_id, ", epoch ",
                   batch.epoch, ", is out of order: expected ", expected));
}

absl::Status OtherTransaction(const ProducerBatch& batch) {
  return MakeError(Errc::kInvalidTxnState,
                   absl::StrCat("producer ", batch.producer_id,
                                " sent a non-transactional batch during an open transaction"));
}

absl::Status OldCoordinator(const ProducerBatch& marker, int32_t epoch) {
  return MakeError(
      Errc::kTransactionCoordinatorFenced,
      absl::StrCat("coordinator epoch ", marker.coordinator_epoch, " is older than epoch ", epoch,
                   " of the last marker for producer ", marker.producer_id));
}

}  // namespace

ProducerBatch ProducerBatch::Of(const RecordBatchView& batch) {
  ProducerBatch of{batch.producer_id(),       batch.producer_epoch(), batch.base_sequence(),
                   batch.last_offset_delta(), batch.base_offset(),    batch.max_timestamp_ms()};
  if (!batch.transactional()) return of;
  of.step = TransactionStep::kRecords;
  if (!batch.control()) return of;
  const std::optional<TransactionMarker> marker = DecodeMarker(batch.bytes());
  if (!marker) {
    of.step = TransactionStep::kNone;
    return of;
  }
  of.step = marker->result == TransactionResult::kCommit ? TransactionStep::kCommit
                                                         : TransactionStep::kAbort;
  of.coordinator_epoch = marker->coordinator_epoch;
  of.decision_offset = marker->decision_offset;
  return of;
}

ProducerState::Batch ProducerState::Batch::Of(LogIndex index, const ProducerBatch& batch) {
  return {index, batch.base_offset + batch.last_offset_delta, batch.timestamp_ms,
          batch.base_sequence, batch.last_offset_delta};
}

int32_t ProducerState::Batch::last_sequence() const {
  return base_sequence < 0 ? -1 : SequenceAfter(base_sequence, last_offset_delta);
}

std::optional<ProducerState::Batch> ProducerState::History::PushNewest(const Batch& batch) {
  std::optional<Batch> dropped;
  if (size_ == kBatchesKept) {
    dropped = At(0);
    first_ = (first_ + 1) % kBatchesKept;
    --size_;
  }
  ring_[(first_ + size_) % kBatchesKept] = batch;
  ++size_;
  return dropped;
}

void ProducerState::History::PopNewest() {
  if (newest().base_offset() == transaction_start_) transaction_start_ = Offset(-1);
  --size_;
}

uint8_t ProducerState::History::format() const {
  if (decision_offset_ >= Offset(0)) return kDecisionsFormat;
  bool sequences = true;
  for (size_t i = 0; i < size_; ++i) sequences = sequences && At(i).base_sequence >= 0;
  const bool plain = sequences && !in_transaction() && coordinator_epoch_ < 0;
  return plain ? kPlainFormat : kMarkersFormat;
}

void ProducerState::History::PushOldest(const Batch& batch) {
  first_ = (first_ + kBatchesKept - 1) % kBatchesKept;
  ring_[first_] = batch;
  ++size_;
}

ProducerState::ProducerState(ProducerLimits limits) : limits_(limits) {
  GARAM_CHECK(limits_.producers_max > 0);
}

absl::StatusOr<std::optional<ProducerState::Original>> ProducerState::Check(
    const ProducerBatch& batch) const {
  std::optional<Original> original;
  if (!batch.idempotent()) return original;
  const auto found = producers_.find(batch.producer_id);
  if (found == producers_.end()) {
    const bool early = batch.starts_at_zero && batch.base_sequence > 0;
    if (early && !Mutated(Mutation::kFirstBatchOvertaken)) return OutOfOrder(batch, 0);
    return original;
  }
  const History& history = *found->second;
  if (batch.epoch < history.epoch()) return OldEpoch(batch, history.epoch());
  if (batch.marker()) return CheckMarker(batch, history, last_index_);
  if (history.in_transaction() && batch.step == TransactionStep::kNone) {
    return OtherTransaction(batch);
  }
  if (batch.base_sequence < 0) return original;
  if (batch.epoch > history.epoch()) {
    if (batch.base_sequence != 0) return OutOfOrder(batch, 0);
    return original;
  }
  for (size_t i = 0; i < history.size(); ++i) {
    const Batch& known = history.At(i);
    if (known.base_sequence != batch.base_sequence ||
        known.last_offset_delta != batch.last_offset_delta) {
      continue;
    }
    original = {known.index, known.base_offset(), known.last_offset, known.timestamp_ms};
    return original;
  }
  const int32_t expected = SequenceAfter(history.newest().last_sequence(), 1);
  if (batch.base_sequence != expected) return OutOfOrder(batch, expected);
  return original;
}

// A marker that names its transaction is known only by a marker in the log. That nothing is open
// proves nothing: a deposed leader may lack the records.
bool ProducerState::History::HasEnded(const ProducerBatch& marker) const {
  if (marker.epoch != epoch_) return false;  // A newer one keeps out what the older one sends.
  if (marker.raises_epoch && !Mutated(Mutation::kMarkerAgain)) return true;
  if (marker.decision_offset < Offset(0) || Mutated(Mutation::kDecisionIgnored)) {
    return !in_transaction();
  }
  // Offsets only grow within a term: a log that has lost its end gives them out again.
  return marker.coordinator_epoch == coordinator_epoch_
             ? marker.decision_offset <= decision_offset_
             : marker.decision_offset == decision_offset_;
}

absl::StatusOr<std::optional<ProducerState::Original>> ProducerState::CheckMarker(
    const ProducerBatch& marker, const History& history, LogIndex last) {
  std::optional<Original> original;
  if (marker.coordinator_epoch < history.coordinator_epoch()) {
    return OldCoordinator(marker, history.coordinator_epoch());
  }
  if (history.HasEnded(marker)) original.emplace().index = last;
  return original;
}

std::optional<ProducerState::Open> ProducerState::OpenTransactionOf(int64_t producer_id) const {
  const auto found = producers_.find(producer_id);
  if (found == producers_.end() || !found->second->in_transaction()) return std::nullopt;
  const History& history = *found->second;
  return Open{history.transaction_start(), history.epoch(), history.coordinator_epoch(),
              history.decision_offset()};
}

Offset ProducerState::LastOffsetOf(int64_t producer_id) const {
  const auto found = producers_.find(producer_id);
  return found == producers_.end() ? Offset(-1) : found->second->newest().last_offset;
}

Offset ProducerState::TransactionStart(int64_t producer_id, int16_t epoch) const {
  const auto found = producers_.find(producer_id);
  if (found == producers_.end() || found->second->epoch() != epoch) return Offset(-1);
  return found->second->transaction_start();
}

void ProducerState::Apply(LogIndex index, const ProducerBatch& batch) {
  GARAM_CHECK(index > last_index_, "index {}, last index {}", index.value(), last_index_.value());
  last_index_ = index;
  if (!batch.idempotent()) return;
  Undo undo{.index = index,
            .producer_id = batch.producer_id,
            .epoch = batch.epoch,
            .added = Batch::Of(index, batch),
            .dropped = {},
            .before = nullptr};
  auto found = producers_.find(batch.producer_id);
  if (found == producers_.end()) {
    while (producers_.size() >= limits_.producers_max) {
      Forget(index, order_.empty() ? ByLastBatch().front().second : order_.begin()->second);
    }
    undo.whole = true;
    found = producers_.emplace(batch.producer_id, std::make_unique<History>(batch.epoch)).first;
  } else {
    DropOrder(*found->second);
    if (found->second->epoch() != batch.epoch || batch.marker()) {
      undo.whole = true;
      undo.before = std::make_unique<History>(*found->second);
    }
  }
  undo.dropped = found->second->Add(undo.added, batch).value_or(Batch{});
  SetOrder(batch.producer_id, *found->second);
  Note(std::move(undo));
}

std::optional<ProducerState::Batch> ProducerState::History::Add(const Batch& entry,
                                                                const ProducerBatch& batch) {
  if (epoch_ != batch.epoch) {  // Sequences of an older one say nothing any more.
    epoch_ = batch.epoch;
    size_ = 0;
  }
  if (batch.marker()) {
    coordinator_epoch_ = batch.coordinator_epoch;
    if (batch.decision_offset >= Offset(0)) decision_offset_ = batch.decision_offset;
    transaction_start_ = Offset(-1);
    if (size_ > 0) return std::nullopt;
  } else if (batch.step == TransactionStep::kRecords && !in_transaction()) {
    transaction_start_ = batch.base_offset;
  }
  return PushNewest(entry);
}

void ProducerState::SetOrder(int64_t producer_id, const History& history) {
  if (history.in_transaction()) return;
  order_.emplace_hint(order_.end(), history.newest().index, producer_id);
}

void ProducerState::DropOrder(const History& history) {
  if (!history.in_transaction()) order_.erase(history.newest().index);
}

bool ProducerState::Has(LogIndex index, const ProducerBatch& batch) const {
  if (index > last_index_ || index <= released_) return false;
  // The last change of an entry is that of its batch; those before are of whom it made room for.
  const auto after =
      std::upper_bound(undo_.begin(), undo_.end(), index,
                       [](LogIndex at, const Undo& undo) { return at < undo.index; });
  if (after == undo_.begin() || std::prev(after)->index != index) return !batch.idempotent();
  const Undo& change = *std::prev(after);
  return batch.idempotent() && change.producer_id == batch.producer_id &&
         change.epoch == batch.epoch && change.added == Batch::Of(index, batch);
}

void ProducerState::Expire(LogIndex index, LogIndex before) {
  GARAM_CHECK(index > last_index_, "index {}, last index {}", index.value(), last_index_.value());
  last_index_ = index;
  while (!order_.empty() && order_.begin()->first < before) Forget(index, order_.begin()->second);
}

void ProducerState::Forget(LogIndex index, int64_t producer_id) {
  const auto found = producers_.find(producer_id);
  GARAM_CHECK(found != producers_.end(), "producer {} is unknown", producer_id);
  std::unique_ptr<History> history = std::move(found->second);
  producers_.erase(found);
  DropOrder(*history);
  Note({.index = index,
        .producer_id = producer_id,
        .whole = true,
        .added = {},
        .dropped = {},
        .before = std::move(history)});
}

void ProducerState::Note(Undo undo) {
  if (undo.before != nullptr) ++undo_histories_;
  undo_.push_back(std::move(undo));
  while (undo_.size() > limits_.undo_max) ReleaseOldest();
}

void ProducerState::ReleaseOldest() {
  released_ = undo_.front().index;
  if (undo_.front().before != nullptr) --undo_histories_;
  undo_.pop_front();
}

void ProducerState::Committed(LogIndex index) {
  while (!undo_.empty() && undo_.front().index <= index) ReleaseOldest();
}

bool ProducerState::TruncateTo(LogIndex from) {
  if (from <= released_) return false;
  while (!undo_.empty() && undo_.back().index >= from) {
    Undo undo = std::move(undo_.back());
    undo_.pop_back();
    if (undo.before != nullptr) --undo_histories_;
    TakeBack(std::move(undo));
  }
  last_index_ = std::min(last_index_, from - 1);
  return true;
}

void ProducerState::TakeBack(Undo undo) {
  const auto found = producers_.find(undo.producer_id);
  // Only a change that saved the previous history can have removed the producer.
  GARAM_CHECK(found != producers_.end() || undo.before != nullptr, "producer {} is unknown",
              undo.producer_id);
  if (found != producers_.end()) DropOrder(*found->second);
  if (undo.whole && undo.before == nullptr) {
    producers_.erase(found);
    return;
  }
  if (undo.whole) {
    SetOrder(undo.producer_id, *undo.before);
    producers_.insert_or_assign(undo.producer_id, std::move(undo.before));
    return;
  }
  found->second->PopNewest();
  if (undo.dropped.index > LogIndex(0)) found->second->PushOldest(undo.dropped);
  SetOrder(undo.producer_id, *found->second);
}

ProducerState::Undo ProducerState::Undo::Copy() const {
  return {index,
          producer_id,
          epoch,
          whole,
          added,
          dropped,
          before == nullptr ? nullptr : std::make_unique<History>(*before)};
}

std::optional<ProducerState> ProducerState::AsOf(LogIndex through) const {
  if (through < released_) return std::nullopt;
  ProducerState state(limits_);
  state.producers_.reserve(producers_.size());
  for (const auto& [id, history] : producers_) {
    state.producers_.emplace(id, std::make_unique<History>(*history));
  }
  state.order_ = order_;
  for (auto undo = undo_.rbegin(); undo != undo_.rend() && undo->index > through; ++undo) {
    state.TakeBack(undo->Copy());
  }
  state.last_index_ = state.released_ = std::min(last_index_, through);
  return state;
}

void ProducerState::EndTransactions() {
  for (const auto& [id, history] : producers_) {
    if (!history->in_transaction()) continue;
    history->EndTransaction();
    SetOrder(id, *history);
  }
}

// All of them, with the index of their last batch.
std::vector<std::pair<LogIndex, int64_t>> ProducerState::ByLastBatch() const {
  std::vector<std::pair<LogIndex, int64_t>> all(order_.begin(), order_.end());
  if (all.size() == producers_.size()) return all;
  for (const auto& [id, history] : producers_) {
    if (history->in_transaction()) all.emplace_back(history->newest().index, id);
  }
  std::sort(all.begin(), all.end());
  return all;
}

// A head, the producers in the order of their last batches, each with its batches from the oldest
// on, and the CRC-32C of all that.
std::string ProducerState::EncodeSnapshot(LogIndex through) const {
  GARAM_CHECK(through >= last_index_, "snapshot as of index {}, last index {}", through.value(),
              last_index_.value());
  uint8_t format = kPlainFormat;
  for (const auto& [id, history] : producers_) format = std::max(format, history->format());
  std::string bytes;
  bytes.reserve(kStateHeadBytes +
                producers_.size() * (kStateProducerBytes + kBatchesKept * kBatchBytes) +
                sizeof(uint32_t));
  ByteWriter writer(bytes);
  writer.Put(format);
  writer.Put(through.value());
  writer.Put(static_cast<uint32_t>(producers_.size()));
  for (const auto& [index, producer_id] : ByLastBatch()) {
    const History& history = *producers_.at(producer_id);
    writer.Put(producer_id);
    writer.Put(history.epoch());
    if (format >= kMarkersFormat) {
      writer.Put(history.coordinator_epoch());
      writer.Put(history.transaction_start().value());
    }
    if (format >= kDecisionsFormat) writer.Put(history.decision_offset().value());
    writer.Put(static_cast<uint8_t>(history.size()));
    for (size_t i = 0; i < history.size(); ++i) {
      const Batch& batch = history.At(i);
      writer.Put(batch.index.value());
      writer.Put(batch.last_offset.value());
      writer.Put(batch.timestamp_ms);
      writer.Put(batch.base_sequence);
      writer.Put(batch.last_offset_delta);
    }
  }
  writer.Put(Crc32c(bytes));
  return bytes;
}

absl::StatusOr<ProducerState::History> ProducerState::TakeHistory(ByteReader& reader,
                                                                  uint8_t format) {
  const auto epoch = reader.Get<int16_t>();
  const bool plain = format == kPlainFormat;
  const int32_t coordinator_epoch = plain ? -1 : reader.Get<int32_t>();
  const Offset transaction_start(plain ? -1 : reader.Get<int64_t>());
  const Offset decision_offset(format < kDecisionsFormat ? -1 : reader.Get<int64_t>());
  History history(epoch, coordinator_epoch, transaction_start, decision_offset);
  const size_t count = reader.Get<uint8_t>();
  if (count == 0 || count > kBatchesKept) return Damaged("invalid batch count");
  LogIndex last_index;
  Offset next_offset;
  for (size_t i = 0; i < count; ++i) {
    Batch batch;
    batch.index = LogIndex(reader.Get<int64_t>());
    batch.last_offset = Offset(reader.Get<int64_t>());
    batch.timestamp_ms = reader.Get<int64_t>();
    batch.base_sequence = reader.Get<int32_t>();
    batch.last_offset_delta = reader.Get<int32_t>();
    if (!reader.ok()) return Damaged("truncated");
    if (batch.base_sequence < (plain ? 0 : -1) || batch.last_offset_delta < 0)
      return Damaged("invalid sequence number");
    if (batch.index <= last_index || batch.last_offset < next_offset ||
        batch.last_offset - next_offset < batch.last_offset_delta ||
        batch.last_offset == Offset(INT64_MAX)) {
      return Damaged("batches out of order");
    }
    last_index = batch.index;
    next_offset = batch.last_offset + 1;
    history.PushNewest(batch);
  }
  return history;
}

absl::StatusOr<ProducerState> ProducerState::DecodeSnapshot(std::string_view bytes,
                                                            ProducerLimits limits) {
  if (bytes.size() < kStateHeadBytes + sizeof(uint32_t)) return Damaged("truncated");
  if (static_cast<uint8_t>(bytes[0]) > kDecisionsFormat) {
    return MakeError(Errc::kUnsupportedVersion,
                     "the producer snapshot has a newer format; run the newer version");
  }
  ByteReader crc(bytes.substr(bytes.size() - sizeof(uint32_t)));
  bytes.remove_suffix(sizeof(uint32_t));
  if (crc.Get<uint32_t>() != Crc32c(bytes)) return Damaged("checksum mismatch");
  ByteReader reader(bytes);
  const auto format = reader.Get<uint8_t>();
  if (format < kPlainFormat) return Damaged("invalid format version");
  ProducerState state(limits);
  state.last_index_ = state.released_ = LogIndex(reader.Get<int64_t>());
  if (state.last_index_ < LogIndex(0)) return Damaged("invalid log index");
  const size_t count = reader.Get<uint32_t>();
  if (count > limits.producers_max || count > reader.left() / (kStateProducerBytes + kBatchBytes))
    return Damaged("invalid producer count");
  state.producers_.reserve(count);
  LogIndex last_index;
  uint8_t needed = kPlainFormat;
  for (size_t i = 0; i < count; ++i) {
    const auto producer_id = reader.Get<int64_t>();
    ASSIGN_OR_RETURN(const History history, TakeHistory(reader, format));
    needed = std::max(needed, history.format());
    const LogIndex index = history.newest().index;
    if (index <= last_index || index > state.last_index_) return Damaged("producers out of order");
    last_index = index;
    if (producer_id < 0 ||
        !state.producers_.emplace(producer_id, std::make_unique<History>(history)).second) {
      return Damaged("invalid or duplicate producer id");
    }
    state.SetOrder(producer_id, history);
  }
  if (format != needed) return Damaged("invalid format version");
  if (!reader.done()) return Damaged("trailing bytes");
  return state;
}

std::vector<LogIndex> ProducerState::BatchIndexes() const {
  std::vector<LogIndex> indexes;
  indexes.reserve(producers_.size() * kBatchesKept + undo_.size());
  const auto note = [&indexes](const History& history) {
    for (size_t i = 0; i < history.size(); ++i) indexes.push_back(history.At(i).index);
  };
  for (const auto& [id, history] : producers_) note(*history);
  for (const Undo& undo : undo_) {
    if (undo.dropped.index > LogIndex(0)) indexes.push_back(undo.dropped.index);
    if (undo.before != nullptr) note(*undo.before);
  }
  std::sort(indexes.begin(), indexes.end());
  indexes.erase(std::unique(indexes.begin(), indexes.end()), indexes.end());
  return indexes;
}

void ProducerState::ForEach(absl::FunctionRef<void(const Producer&)> visit) const {
  for (const auto& [index, producer_id] : ByLastBatch()) {
    const History& history = *producers_.at(producer_id);
    const Batch& last = history.newest();
    visit({producer_id, history.epoch(), last.last_sequence(), last.timestamp_ms, index,
           last.last_offset, history.coordinator_epoch(), history.transaction_start()});
  }
}

std::optional<LogIndex> ProducerState::oldest_index() const {
  if (order_.empty()) return std::nullopt;
  return order_.begin()->first;
}

size_t ProducerState::memory_bytes() const {
  // A slot of the hash table has one byte of control.
  constexpr size_t kSlotBytes = sizeof(decltype(producers_)::value_type) + 1;
  return sizeof(*this) + producers_.capacity() * kSlotBytes +
         (producers_.size() + undo_histories_) * (sizeof(History) + kHeapBlockBytes) +
         order_.size() * kOrderBytes + undo_.size() * sizeof(Undo);
}

}  // namespace garam
