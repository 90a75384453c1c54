#include "tests/sim/shares/share_ledger.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "common/records/record_batch.h"
#include "common/status.h"

namespace garam::sim {
namespace {

DeliveryState StoredStateOf(const ShareState& state, Offset offset) {
  if (offset < state.start) return DeliveryState::kArchived;
  const auto range = std::ranges::lower_bound(state.ranges, offset, {}, &DeliveryRange::last);
  const bool is_listed = range != state.ranges.end() && range->first <= offset;
  return is_listed ? range->state : DeliveryState::kAvailable;
}

// After any other error, the acknowledgements may have been applied.
bool IsRefusal(const absl::Status& status) {
  if (status.ok()) return false;
  const Errc error = ErrcOf(status);
  return error == Errc::kInvalidRequest || error == Errc::kInvalidRecordState;
}

// The shortest time of the world in which a broker's clock can advance by `duration`.
Duration OnFastestClock(Duration duration) { return duration * 10 / 11; }

bool HaveSameContents(const RecordFields& a, const RecordFields& b) {
  return a.has_key == b.has_key && a.key == b.key && a.value == b.value;
}

}  // namespace

std::map<Offset, RecordFields> RecordsIn(std::string_view batch) {
  std::map<Offset, RecordFields> records;
  const RecordBatchView header(batch.data());
  RecordCursor cursor(header.records());
  RecordFields fields;
  for (int32_t i = 0; i < header.record_count() && cursor.Next(fields); ++i) {
    records.emplace(header.base_offset() + fields.offset_delta, fields);
  }
  return records;
}

void ShareLedger::Fail(Offset offset, const std::string& what) {
  world_.Fail(absl::StrCat("group ", group_.value(), ": offset ", offset.value(), " ", what));
}

ShareLedger::Request ShareLedger::OnFetch(const std::string& member, Moment at) {
  ++unseen_fetches_;
  return {.member = member, .began = at, .number = ++last_number_, .arrived_at = world_.now()};
}

void ShareLedger::OnAcquired(const Request& fetch, Moment at, const AcquiredRecords& acquired) {
  if (options_.has_recoveries()) return CheckAcrossHistories({at.history, fetch.number}, acquired);
  if (at.now - fetch.began.now < settings().lock_duration) --unseen_fetches_;
  for (const Bytes& batch : acquired.batches) CheckBatch(batch.view(), acquired);
  for (const AcquiredRange& range : acquired.ranges) {
    for (Offset offset = range.first; offset <= range.last; offset = offset + 1) {
      CheckDelivery(fetch, offset, range.delivery_count, acquired);
      TakeLock(fetch, at, offset, range.delivery_count);
      if (!settings().backoff.enabled()) continue;
      const Term epoch = at.epoch == fetch.began.epoch ? at.epoch : Term(0);
      CheckDelay(fetch, epoch, offset, range.delivery_count);
      AddDelivery(fetch, epoch, offset, range.delivery_count);
    }
  }
}

void ShareLedger::CheckAcrossHistories(ShareTruncationLedger::Event fetch,
                                       const AcquiredRecords& acquired) {
  for (const Bytes& bytes : acquired.batches) {
    const RecordBatchView batch(bytes.data());
    for (const AcquiredRange& range : acquired.ranges) {
      const Offset last = std::min(range.last, batch.last_offset());
      for (Offset offset = std::max(range.first, batch.base_offset()); offset <= last; ++offset) {
        if (truncations_.OnDelivered({offset, batch.leader_epoch()}, fetch) ||
            may_have_lost_state_())
          continue;
        return Fail(offset, "is acquired again, although the finished record was not truncated");
      }
    }
  }
}

void ShareLedger::CheckAllDelivered(Offset end) {
  for (Offset offset(0); offset < end; ++offset) {
    const Term epoch = RecordBatchView(oracle_.BatchWith(group_, offset).data()).leader_epoch();
    if (truncations_.WasDelivered({offset, epoch})) continue;
    return Fail(offset, absl::StrCat("of epoch ", epoch.value(), " was never delivered"));
  }
}

void ShareLedger::CheckBatch(std::string_view batch, const AcquiredRecords& acquired) {
  const Offset base = RecordBatchView(batch.data()).base_offset();
  const std::string_view committed = oracle_.BatchWith(group_, base);
  if (committed.empty()) return Fail(base, "is delivered, but not committed");
  if (batch == committed) return;
  const std::map<Offset, RecordFields> records = RecordsIn(batch);
  const bool is_cut = acquired.is_last_attempt && records.size() == 1 &&
                      records.contains(acquired.ranges.front().first);
  if (!is_cut && !options_.has(Fault::kCompact)) return Fail(base, "is delivered with other bytes");
  const std::map<Offset, RecordFields> originals = RecordsIn(committed);
  for (const auto& [offset, record] : records) {
    const auto original = originals.find(offset);
    if (original != originals.end() && HaveSameContents(record, original->second)) continue;
    Fail(offset, "is delivered with another key or value");
  }
}

void ShareLedger::CheckDelivery(const Request& fetch, Offset offset, int16_t count,
                                const AcquiredRecords& acquired) {
  Record& record = records_[offset];
  record.delivery_count = std::max(record.delivery_count, count);
  if (record.finished_at != 0 && record.finished_at < fetch.number) {
    return Fail(offset, "is acquired after its accept or reject was acknowledged");
  }
  if (count < 1 || count > settings().delivery_count_limit) {
    return Fail(offset, absl::StrCat("is acquired with delivery count ", count));
  }
  const auto batch = std::ranges::find_if(acquired.batches, [offset](const Bytes& bytes) {
    const RecordBatchView header(bytes.data());
    return header.base_offset() <= offset && offset <= header.last_offset();
  });
  if (batch == acquired.batches.end()) return Fail(offset, "is acquired without its batch");
  const RecordBatchView header(batch->data());
  if (header.control()) return Fail(offset, "is acquired, but is a transaction marker");
  const BatchStatus status = oracle_.transactions(group_).StatusOf(header.base_offset());
  if (settings().read_committed && status != BatchStatus::kCommitted && header.record_count() > 0) {
    Fail(offset, "is acquired with read_committed, but its transaction is open or aborted");
  }
}

// The guarantee of docs/share-groups.md#delays-and-leader-changes.
void ShareLedger::CheckDelay(const Request& fetch, Term epoch, Offset offset, int16_t count) {
  const Record& record = records_[offset];
  for (const auto& [released, number] : record.released_at) {
    if (released < count || number > fetch.number) continue;
    return Fail(offset, absl::StrCat("has delivery ", count, " after delivery ", released,
                                     " was shown as released"));
  }
  std::optional<MonoTime> previous_end;
  for (const Delivery& each : record.deliveries) {
    // A retry is followed by its delay even if a failover has ended it.
    if (each.count > 1 && each.count < settings().delivery_count_limit &&
        each.number < fetch.number) {
      CheckWaited(offset, each.count, each.fetched_at);
    }
    // A failover can repeat a count, so the delay counts from the earliest of those deliveries.
    if (each.count != count - 1) continue;
    const bool has_same_leader = epoch != Term(0) && epoch == each.epoch;
    previous_end = std::min(previous_end.value_or(MonoTime::max()),
                            has_same_leader ? each.earliest_end : each.earliest_store);
  }
  if (count == 1) return;
  CheckWaited(offset, static_cast<int16_t>(count - 1), previous_end.value_or(world_.now()));
}

void ShareLedger::CheckWaited(Offset offset, int16_t previous_count, MonoTime since) {
  const Duration waited = world_.now() - since;
  const Duration delay = settings().backoff.After(previous_count);
  if (waited >= OnFastestClock(delay)) return;
  Fail(offset, absl::StrCat("is acquired at most ", waited / Millis(1), " ms after delivery ",
                            previous_count, ", whose delay is ", delay / Millis(1), " ms"));
}

void ShareLedger::AddDelivery(const Request& fetch, Term epoch, Offset offset, int16_t count) {
  constexpr Duration kResponseTimeMax = Millis(1);  // From the start of a lock to this call.
  const MonoTime locked_at = world_.now() - kResponseTimeMax;
  const bool may_have_ended = gave_up_at_[fetch.member] > fetch.number;
  const Duration held = may_have_ended ? Duration(0) : OnFastestClock(settings().lock_duration);
  Record& record = records_[offset];
  record.deliveries.push_back({fetch.member, count, epoch, ++last_number_, fetch.arrived_at,
                               locked_at + held / 2, locked_at + held});
  if (count > 1) record.released_at.try_emplace(static_cast<int16_t>(count - 1), last_number_);
}

void ShareLedger::OnDescribed(const WindowDescription& window) {
  const uint64_t number = ++last_number_;
  for (const WindowDescription::Range& each : window.ranges) {
    const DeliveryRange& range = each.range;
    if (range.state != DeliveryState::kAvailable || range.delivery_count == 0) continue;
    for (Offset offset = range.first; offset <= range.last; ++offset) {
      records_[offset].released_at.try_emplace(range.delivery_count, number);
    }
  }
}

void ShareLedger::EndDeliveries(const std::string& member, Record& record) {
  for (Delivery& each : record.deliveries) {
    if (each.member != member) continue;
    each.earliest_store = std::min(each.earliest_store, world_.now());
    each.earliest_end = std::min(each.earliest_end, world_.now());
  }
}

// The lock began between the request and the response. So the member holds the record from the
// response until one lock duration after the request.
void ShareLedger::TakeLock(const Request& fetch, Moment at, Offset offset, int16_t count) {
  const Lock taken{fetch.member, fetch.number, fetch.began.now + settings().lock_duration, count};
  if (at.epoch == Term(0) || at.epoch != fetch.began.epoch) return;
  if (at.now >= taken.until || gave_up_at_[fetch.member] > fetch.number) return;
  Lock& lock = records_[offset].locks[at.epoch];
  if (at.now < lock.until && IsValid(lock)) {
    Fail(offset, absl::StrCat("is acquired by ", fetch.member, " while ", lock.member,
                              " holds it in epoch ", at.epoch.value()));
  }
  lock = taken;
}

ShareLedger::Request ShareLedger::OnAcknowledge(const std::string& member, Moment at,
                                                const Decisions& decisions) {
  Request request{member, at, ++last_number_, MonoTime::max()};
  for (const auto& [offset, type] : decisions) {
    Record& record = records_[offset];
    const Lock& held = record.locks[at.epoch];
    const bool holds = held.member == member && IsValid(held);
    request.held_until = std::min(request.held_until, holds ? held.until : MonoTime());
    request.delivery_counts[offset] = held.delivery_count;
    if (type == AcknowledgeType::kRenew) continue;
    EndDeliveries(member, record);
    record.accepts += type == AcknowledgeType::kAccept ? 1 : 0;
    record.rejects += type == AcknowledgeType::kReject ? 1 : 0;
    std::erase_if(record.locks, [&](const auto& lock) { return lock.second.member == member; });
    gave_up_at_[member] = request.number;
  }
  return request;
}

void ShareLedger::OnAcknowledged(const Request& request, Moment at, const Decisions& decisions,
                                 const absl::Status& status) {
  const uint64_t number = ++last_number_;
  for (const auto& [offset, type] : decisions) {
    Record& record = records_[offset];
    const bool is_accept = type == AcknowledgeType::kAccept;
    const bool is_reject = type == AcknowledgeType::kReject;
    if (IsRefusal(status)) {
      record.accepts -= is_accept ? 1 : 0;
      record.rejects -= is_reject ? 1 : 0;
    }
    if (!status.ok()) continue;
    if ((is_accept || is_reject) && record.finished_at == 0) record.finished_at = number;
    if (is_accept || is_reject) truncations_.OnFinished(offset, {request.began.history, number});
    if (is_accept && options_.has_recoveries()) ++accepted_;  // No locks are tracked then.
    // As in Kafka, a late acknowledgement below the start offset succeeds without an effect.
    if (at.now >= request.held_until) continue;
    record.is_accepted |= is_accept;
    record.needs_letter |= is_reject && !settings().dead_letter_topic.empty();
    accepted_ += is_accept ? 1 : 0;
    if (type == AcknowledgeType::kRelease) {
      record.released_at.try_emplace(request.delivery_counts.at(offset), number);
    }
    if (type != AcknowledgeType::kRenew) continue;
    Lock& lock = record.locks[request.began.epoch];
    if (lock.member == request.member) lock.until = request.began.now + settings().lock_duration;
  }
}

void ShareLedger::OnSessionClosed(const std::string& member) {
  gave_up_at_[member] = closed_at_[member] = ++last_number_;
  for (auto& [offset, record] : records_) EndDeliveries(member, record);
}

// Nobody resets the group's offsets, so only a recovery may undo the progress of an earlier state.
void ShareLedger::OnStored(const ShareState& state) {
  if (options_.has_recoveries()) stored_ = state;
  if (state.start < stored_.start) {
    return Fail(state.start, absl::StrCat("is stored as the start after ", stored_.start.value()));
  }
  for (const DeliveryRange& range : stored_.ranges) {
    if (range.state == DeliveryState::kAvailable) continue;
    for (Offset offset = range.first; offset <= range.last; offset = offset + 1) {
      const DeliveryState now = StoredStateOf(state, offset);
      if (now == range.state || IsFinished(now)) continue;
      return Fail(offset, "is stored as unfinished after it was accepted or rejected");
    }
  }
  for (const DeliveryRange& range : state.ranges) {
    if (range.state != DeliveryState::kArchiving) continue;
    for (Offset offset = range.first; offset <= range.last; offset = offset + 1) {
      records_[offset].needs_letter = true;
    }
  }
  if (first_start_ < Offset(0)) first_start_ = state.start;
  stored_ = state;
}

void ShareLedger::OnLetter(const Letter& letter) {
  Record& record = records_[letter.offset];
  letters_ += std::exchange(record.has_letter, true) ? 0 : 1;
  const bool is_justified = letter.rejected
                                ? record.rejects > 0
                                : letter.delivery_count == settings().delivery_count_limit;
  if (!is_justified) return Fail(letter.offset, "has a dead letter with a wrong cause");
  const bool is_empty = !letter.record.has_key && !letter.record.value;
  const bool may_be_unreadable = IsBelowLogStart(letter.offset) || options_.has(Fault::kCompact);
  if (is_empty && (!settings().dead_letter_copies_record || may_be_unreadable)) return;
  const std::string_view batch = oracle_.BatchWith(group_, letter.offset);
  if (!settings().dead_letter_copies_record || batch.empty() ||
      !HaveSameContents(letter.record, RecordsIn(batch).at(letter.offset))) {
    Fail(letter.offset, "has a dead letter with a wrong key or value");
  }
}

std::optional<Offset> ShareLedger::WaitingLetter() const {
  const auto range =
      std::ranges::find(stored_.ranges, DeliveryState::kArchiving, &DeliveryRange::state);
  return range == stored_.ranges.end() ? std::nullopt : std::optional(range->first);
}

bool ShareLedger::IsOutdated() const {
  return stored_.start > Offset(0) && !stored_.epochs.empty() &&
         oracle_.IsAbandoned(group_, stored_.epochs.front().epoch);
}

bool ShareLedger::IsDrained(Offset end) const {
  return !WaitingLetter() && std::max(stored_.start, oracle_.log_start(group_)) >= end;
}

bool ShareLedger::MayHaveReachedLimit(const Record& record) const {
  return record.delivery_count + unseen_fetches_ >= settings().delivery_count_limit;
}

// Whether the group did not have to deliver the offset, apart from compaction.
bool ShareLedger::IsSkipped(Offset offset, const Record& record) {
  if (IsBelowLogStart(offset)) return true;
  const bool starts_at_end = settings().offset_reset.kind == ShareOffsetReset::Kind::kLatest;
  if (starts_at_end && offset < first_start_ && record.delivery_count == 0) return true;
  const RecordBatchView batch(oracle_.BatchWith(group_, offset).data());
  const BatchStatus status = oracle_.transactions(group_).StatusOf(batch.base_offset());
  return batch.control() || (settings().read_committed && status == BatchStatus::kAborted);
}

void ShareLedger::CheckOutcomes(Offset end) {
  if (options_.has_recoveries()) return CheckAllDelivered(end);
  std::set<Offset> uncompactable;
  for (const auto& [key, offset] : oracle_.LiveKeys(group_)) uncompactable.insert(offset);
  for (Offset offset(0); offset < end; offset = offset + 1) {
    const Record& record = records_[offset];
    if (record.needs_letter && !record.has_letter) {
      return Fail(offset, "was rejected or reached the delivery limit, but has no dead letter");
    }
    if (record.is_accepted && record.has_letter) {
      return Fail(offset, "has a dead letter, although its accept was acknowledged");
    }
    if (record.accepts > 0 || record.has_letter || IsSkipped(offset, record)) continue;
    if (options_.has(Fault::kCompact) && !uncompactable.contains(offset)) continue;
    const bool has_failed = record.rejects > 0 || MayHaveReachedLimit(record);
    if (has_failed && settings().dead_letter_topic.empty()) continue;
    return Fail(offset, absl::StrCat("is finished without an accept or a dead letter, after ",
                                     record.delivery_count, " deliveries"));
  }
}

}  // namespace garam::sim
