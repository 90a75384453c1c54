// The fetches of a share partition: it reads the log for one at a time, and keeps those waiting
// that get no records.
#include <algorithm>
#include <limits>
#include <utility>

#include "broker/share/share_partition.h"
#include "common/mutation.h"
#include "common/status.h"

namespace garam {
namespace {

// A leader that hears no majority for this long has probably been replaced.
constexpr Duration kConfirmTimeout = Millis(2000);

}  // namespace

void SharePartition::Acquire(AcquireRequest request) {
  if (closed_) return request.End(*closed_);
  PostponeClose();
  waiters_.erase(request.fetch_id);
  // Nothing announces a change of the settings, which may have shortened the delays.
  if (loaded_ && loaded_->window.delayed_count() > 0 &&
      loaded_->window.EndDelays(*context_.settings(), context_.now())) {
    OnWindowChanged();
  }
  requests_.push_back(std::move(request));
  ServeRequests();
}

int64_t SharePartition::WindowSizeMax(const ShareSettings& settings) const {
  return WindowMayGrow() ? settings.record_locks_max : kSmallWindowOffsets;
}

// Nothing if no record can be acquired, whatever the log has.
std::optional<ReadSpec> SharePartition::NextRead() const {
  if (!loaded_ || loaded_->writer.stored_revision() < loaded_->deliver_from_revision) {
    return std::nullopt;
  }
  const std::shared_ptr<const ShareSettings> settings = context_.settings();
  const std::optional<Offset> from = loaded_->window.NextOffset(WindowSizeMax(*settings));
  if (!from) return std::nullopt;
  ReadSpec spec;
  spec.from = *from;
  spec.may_repeat = true;
  if (settings->read_committed) spec.isolation = Isolation::kReadCommitted;
  spec.current_leader_epoch = loaded_->leader_epoch;
  return spec;
}

// Also true if the read would fail, because its fetch must handle the error.
bool SharePartition::HasBytes(ReadSpec spec, size_t bytes_min) const {
  spec.bytes_max = bytes_min > 1 ? std::numeric_limits<int32_t>::max() : 1;
  const absl::StatusOr<ReadForecast> forecast = context_.partition->Forecast(spec);
  return !forecast.ok() || forecast->bytes >= std::max<size_t>(bytes_min, 1);
}

// The read leaves out the backlog that the window has no space for.
size_t SharePartition::BytesToRead(Offset from, AcquireLimits limits) const {
  const DeliveryWindow& window = loaded_->window;
  const Offset end =
      window.end() + std::max<int64_t>(WindowSizeMax(*context_.settings()) - window.size(), 0);
  limits.records_max = std::clamp<int64_t>(end - from, 1, limits.records_max);
  return std::min(limits.bytes_max, read_size_.BytesFor(limits));
}

// A read may complete before it returns.
void SharePartition::ServeRequests() {
  if (std::exchange(serving_, true)) return;
  while (!reading_ && !requests_.empty()) {
    const AcquireLimits& limits = requests_.front().limits;
    std::optional<ReadSpec> spec = NextRead();
    if (!spec || (limits.bytes_min > 1 && !HasBytes(*spec, limits.bytes_min))) {
      Wait(std::move(requests_.front()));
      requests_.pop_front();
      continue;
    }
    spec->bytes_max = BytesToRead(spec->from, limits);
    spec->first_batch_whole = limits.first_batch_whole;
    reading_ = true;
    context_.partition->Read(
        *spec, lifetime_.Guard([this, from = spec->from](absl::StatusOr<ReadResult> read) {
          OnRead(from, std::move(read));
          ServeRequests();
        }));
  }
  serving_ = false;
}

void SharePartition::OnRead(Offset from, absl::StatusOr<ReadResult> read) {
  reading_ = false;
  AcquireRequest request = std::move(requests_.front());
  requests_.pop_front();
  if (!read.ok()) return OnReadFailed(from, read.status(), std::move(request));
  if (read->batches.empty()) {
    Wait(std::move(request));
    // Records that were released during the read have not woken this fetch.
    if (const std::optional<ReadSpec> next = NextRead(); next && next->from != from) WakeOne();
    return;
  }
  read_size_.Observe(*read);
  loaded_->window.FollowLogStart(read->log_start_offset);
  AcquiredRecords acquired{AcquireFrom(*read, from, request)};
  if (acquired.ranges.empty()) {
    Wait(std::move(request));
  } else {
    acquired.is_last_attempt =
        acquired.ranges.front().delivery_count >= context_.settings()->delivery_count_limit;
    acquired.batches = BatchesWith(std::move(read->batches), acquired.ranges);
    if (acquired.is_last_attempt && acquired.count() == 1) {
      Bytes& batch = acquired.batches.front();
      batch = BatchWithOnly(std::move(batch), acquired.ranges.front().first);
    }
    context_.resources.metrics.acquired.Add(static_cast<uint64_t>(acquired.count()));
    Confirm(request);
    std::move(request.done)(std::move(acquired));
  }
  OnWindowChanged();
}

// Without memory, the window stays small, so that its group still makes progress.
std::vector<AcquiredRange> SharePartition::AcquireFrom(const ReadResult& read, Offset from,
                                                       const AcquireRequest& request) {
  const std::shared_ptr<const ShareSettings> settings = context_.settings();
  AcquireLimits limits = request.limits;
  int64_t size_max = settings->record_locks_max;
  if (!WindowMayGrow()) {
    limits.mode = AcquireMode::kRecordLimit;
    size_max = kSmallWindowOffsets;
  }
  return loaded_->window.Acquire(
      {request.member, limits, size_max, from, LogBatchesOf(read), request.fetch_id}, *settings,
      context_.now());
}

// A leader that has been replaced must not deliver records that were accepted at its successor
// before the fetch arrived. A write that began after the arrival excludes that, because a successor
// fences it. A fetch with acknowledgements waits for such a write anyway. Other fetches need a
// majority of the replicas to confirm the leader.
void SharePartition::Confirm(AcquireRequest& request) {
  if (Mutated(Mutation::kShareLeaderUnconfirmed) ||
      (Mutated(Mutation::kShareEarlierWriteConfirms) && request.acknowledged_at)) {
    return std::move(request.confirmed)(absl::OkStatus());
  }
  const auto ask_replicas = [partition = context_.partition,
                             &clock = context_.resources.env.clock](ShareStateWriter::Done done) {
    partition->ConfirmLeader(clock.Mono() + kConfirmTimeout, std::move(done));
  };
  if (!request.acknowledged_at || !loaded_->writer.WritesSince(*request.acknowledged_at)) {
    return ask_replicas(std::move(request.confirmed));
  }
  loaded_->writer.AwaitWriteSince(
      *request.acknowledged_at,
      [ask_replicas, done = std::move(request.confirmed)](const absl::Status& stored) mutable {
        if (stored.ok() || ErrcOf(stored) == Errc::kFencedStateEpoch)
          return std::move(done)(stored);
        ask_replicas(std::move(done));
      });
}

void SharePartition::OnReadFailed(Offset from, const absl::Status& status, AcquireRequest request) {
  Offset log_start(-1);
  if (ErrcOf(status) == Errc::kOffsetOutOfRange) {
    // The search for the earliest offset completes before it returns.
    context_.partition->FindSpecial(SpecialOffset::kEarliest, Isolation::kReadUncommitted,
                                    loaded_->leader_epoch,
                                    [&log_start](const absl::StatusOr<FoundOffset>& found) {
                                      if (found.ok()) log_start = found->offset;
                                    });
  }
  if (log_start <= from) return request.End(status);
  loaded_->window.FollowLogStart(log_start);
  request.End(absl::OkStatus());
  OnWindowChanged();
}

void SharePartition::Wait(AcquireRequest request) {
  waiters_.insert_or_assign(request.fetch_id,
                            Waiter{request.limits.bytes_min, std::move(request.wake)});
  std::move(request.done)({});
}

void SharePartition::StopWaiting(int64_t fetch_id) {
  waiters_.erase(fetch_id);
  WakeOne();
}

// The woken fetch wakes the next one, after it has acquired records or has ended.
void SharePartition::WakeOne() {
  if (waiters_.empty()) return;
  const std::optional<ReadSpec> spec = NextRead();
  if (!spec || !HasBytes(*spec, 1)) return;
  size_t too_many_bytes = std::numeric_limits<size_t>::max();
  for (auto it = waiters_.begin(); it != waiters_.end(); ++it) {
    const size_t bytes_min = it->second.bytes_min;
    if (bytes_min >= too_many_bytes) continue;
    if (bytes_min <= 1 || HasBytes(*spec, bytes_min)) {
      return std::move(waiters_.extract(it).mapped().wake)(absl::OkStatus());
    }
    too_many_bytes = bytes_min;
  }
}

}  // namespace garam
