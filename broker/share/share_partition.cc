// The life cycle and the acknowledgements of a share partition. Its fetches are in
// share_partition_fetch.cc.
#include "broker/share/share_partition.h"

#include <algorithm>
#include <utility>

#include "common/status.h"

namespace garam {
namespace {

constexpr Duration kCloseIdleAfter = Millis(60'000);
// This applies instead if the coordinator asked for the load, and no member fetches.
constexpr Duration kCloseUnusedAfter = Millis(5000);
// Estimates, with the overhead of the allocator.
constexpr size_t kSharePartitionBytes = 3072;
constexpr size_t kWindowRangeBytes = 80;

absl::Status StateIsFenced() {
  return MakeError(Errc::kNotLeader,
                   "the share partition has a newer leader, or its offsets were reset");
}

void CountAcknowledged(std::span<const Acknowledgement> acknowledgements, Offset start,
                       ShareMetrics& metrics) {
  std::array<uint64_t, 5> counts{};
  for (const Acknowledgement& each : acknowledgements) {
    if (each.last < start) continue;
    const int64_t offsets_per_type =
        each.types.size() == 1 ? each.last - std::max(each.first, start) + 1 : 1;
    for (const AcknowledgeType type : each.types) {
      counts[static_cast<size_t>(type)] += static_cast<uint64_t>(offsets_per_type);
    }
  }
  for (size_t type = 0; type < counts.size(); ++type) {
    if (counts[type] > 0) metrics.acknowledged[type].Add(counts[type]);
  }
}

}  // namespace

SharePartition::Loaded::Loaded(SharePartition& owner, const ShareStateLoader::Loaded& loaded)
    : leader_epoch(loaded.owner.leader_epoch),
      window(loaded.state, *owner.context_.settings(), owner.context_.now()),
      writer(owner.context_, loaded.owner, window,
             {.stored = [&owner] { owner.OnStored(); },
              .fenced = [&owner] { owner.Close(absl::OkStatus()); }}),
      dead_letters(owner.context_, window, writer, [&owner] { owner.OnWindowChanged(); }) {}

SharePartition::SharePartition(ShareContext context, Closed on_closed)
    : context_(std::move(context)),
      on_closed_(std::move(on_closed)),
      group_bytes_(context_.resources.group_memory.Open(context_.key.group)),
      loader_(context_, [this](const auto& loaded) { OnLoaded(loaded); }),
      closes_at_(context_.now() + kCloseUnusedAfter),
      alarm_(context_.executor(), [this] { OnAlarm(); }) {}

void SharePartition::Start() {
  watch_ = context_.partition->Watch(
      lifetime_.Guard([this](size_t new_bytes) { OnPartitionChanged(new_bytes); }));
  alarm_.ArmNoLaterThan(closes_at_);
  UpdateUsage();
  loader_.Start();
}

void SharePartition::OnLoaded(const absl::StatusOr<ShareStateLoader::Loaded>& loaded) {
  if (!loaded.ok()) return Close(loaded.status());
  loaded_ = std::make_unique<Loaded>(*this, *loaded);
  // The next leader would apply share.auto.offset.reset again, and could skip records.
  if (loaded->changed || checks_after_load_) StoreBeforeDelivering();
  OnWindowChanged();
}

void SharePartition::Close(const absl::Status& reason) {
  if (closed_) return;
  closed_ = reason;
  lifetime_.End();
  alarm_.Cancel();
  context_.partition->Unwatch(watch_);
  loader_.Stop();
  std::optional<ShareStateWrite> unstored;
  if (loaded_) {
    // Otherwise the next leader would delay the records of a slow member, which have not failed.
    const bool withdrew = loaded_->window.WithdrawExpiries(context_.now());
    if (withdrew || loaded_->window.has_unstored_releases()) unstored = loaded_->writer.NextWrite();
    loaded_->dead_letters.Stop();
    loaded_->writer.Stop(reason.ok() ? StateIsFenced() : reason);
  }
  UpdateUsage();
  context_.resources.group_memory.Close(context_.key.group);
  on_closed_(std::move(unstored));
  for (AcquireRequest& request : std::exchange(requests_, {})) request.End(reason);
  for (auto& [id, waiter] : std::exchange(waiters_, {})) std::move(waiter.wake)(reason);
}

void SharePartition::OnPartitionChanged(size_t new_bytes) {
  if (new_bytes == 0) {
    const absl::StatusOr<FoundOffset> end = FindEndAsLeader(
        *context_.partition, loaded_ ? std::optional(loaded_->leader_epoch) : std::nullopt);
    if (!end.ok() && ErrcOf(end.status()) != Errc::kLeaderNotReady) return Close(end.status());
    if (!end.ok() && loaded_) return Close(absl::OkStatus());  // This is a new leadership.
  }
  WakeOne();
}

void SharePartition::OnStored() {
  const int64_t expired = loaded_->window.MarkStored(loaded_->writer.stored_revision(),
                                                     *context_.settings(), context_.now());
  if (expired > 0) context_.resources.metrics.expired_locks.Add(static_cast<uint64_t>(expired));
  OnWindowChanged();
}

void SharePartition::OnWindowChanged() {
  loaded_->writer.Flush();
  loaded_->dead_letters.Send();
  if (const auto at = loaded_->window.next_lock_check()) alarm_.ArmNoLaterThan(*at);
  if (const auto at = loaded_->window.next_delay_end()) alarm_.ArmNoLaterThan(*at);
  UpdateUsage();
  WakeOne();
}

void SharePartition::OnAlarm() {
  const MonoTime now = context_.now();
  if (loaded_) {
    const std::shared_ptr<const ShareSettings> settings = context_.settings();
    context_.resources.metrics.expired_locks.Add(
        static_cast<uint64_t>(loaded_->window.CheckLocks(*settings, now)));
    loaded_->window.EndDelays(*settings, now);
    OnWindowChanged();
  }
  const bool has_work = loaded_ && (loaded_->window.count(DeliveryState::kArchiving) > 0 ||
                                    loaded_->writer.stored_revision() < loaded_->window.revision());
  if (has_work || !IsIdle()) PostponeClose();
  if (now >= closes_at_) return OnUnused();
  alarm_.ArmNoLaterThan(closes_at_);
}

// The next load would start all delays again, so a member that connects rarely and briefly would
// never get those records. The check of the owner closes the share partition of a deleted group.
void SharePartition::OnUnused() {
  if (!loaded_ || !loaded_->window.has_retries() || !WindowMayGrow()) {
    return Close(absl::OkStatus());
  }
  PostponeClose();
  alarm_.ArmNoLaterThan(closes_at_);
  CheckOwner();
}

void SharePartition::PostponeClose() { closes_at_ = context_.now() + kCloseIdleAfter; }

// Whether no member holds or awaits records.
bool SharePartition::IsIdle() const {
  return requests_.empty() && waiters_.empty() &&
         (!loaded_ || loaded_->window.count(DeliveryState::kAcquired) == 0);
}

// Offsets can be reset only while the group is empty. The coordinator's request for a check may
// have failed, and release 0.2.0 sends none.
void SharePartition::Attach() {
  if (loaded_ && IsIdle()) CheckOwner();
}

// Only a write shows whether the state was reset. A load in progress may have preceded the reset.
void SharePartition::CheckOwner() {
  checks_after_load_ = true;
  if (closed_ || !loaded_) return;
  StoreBeforeDelivering();
  OnWindowChanged();
}

void SharePartition::StoreBeforeDelivering() {
  loaded_->window.RaiseRevision();
  loaded_->deliver_from_revision = loaded_->window.revision();
}

void SharePartition::Acknowledge(const std::string& member,
                                 std::span<const Acknowledgement> acknowledgements,
                                 ShareStateWriter::Done done) {
  if (!loaded_) {
    return std::move(done)(
        MakeError(Errc::kInvalidRecordState, "the record was acquired from another leader"));
  }
  PostponeClose();
  const Offset start = loaded_->window.start();
  absl::Status status =
      loaded_->window.Acknowledge(member, acknowledgements, *context_.settings(), context_.now());
  if (!status.ok()) return std::move(done)(std::move(status));
  CountAcknowledged(acknowledgements, start, context_.resources.metrics);
  OnWindowChanged();
  loaded_->writer.AwaitStored(std::move(done));
}

void SharePartition::Release(const std::string& member) {
  if (!loaded_) return;
  loaded_->window.Release(member, *context_.settings(), context_.now());
  OnWindowChanged();
}

void SharePartition::MarkSent(int64_t fetch_id) {
  if (!loaded_) return;
  loaded_->window.MarkSent(fetch_id, *context_.settings(), context_.now());
  if (const auto at = loaded_->window.next_lock_check()) alarm_.ArmNoLaterThan(*at);
}

void SharePartition::UndoAcquire(int64_t fetch_id) {
  if (!loaded_) return;
  loaded_->window.UndoAcquire(fetch_id);
  OnWindowChanged();
}

WindowDescription SharePartition::Describe(size_t ranges_max) const {
  if (!loaded_) return {};
  WindowDescription description = loaded_->window.Describe(ranges_max, context_.now());
  description.dead_letter_error = loaded_->dead_letters.error();
  return description;
}

void SharePartition::UpdateUsage() {
  Usage usage;
  if (!closed_) {
    // An acknowledgement cannot wait for memory, so the ranges that it may add are reserved.
    const size_t ranges =
        std::max<size_t>(loaded_ ? loaded_->window.range_capacity() : 0, kSmallWindowOffsets);
    usage.partitions = 1;
    usage.bytes = static_cast<int64_t>(kSharePartitionBytes + 2 * context_.key.group.size() +
                                       ranges * kWindowRangeBytes);
  }
  if (!closed_ && loaded_) {
    usage.locked = loaded_->window.count(DeliveryState::kAcquired);
    usage.delayed = loaded_->window.delayed_count();
    usage.waiting_dead_letters = loaded_->window.count(DeliveryState::kArchiving);
  }
  const auto add = [](std::atomic<int64_t>& gauge, int64_t change) {
    if (change != 0) gauge.fetch_add(change, std::memory_order_relaxed);
  };
  ShareMetrics& metrics = context_.resources.metrics;
  add(metrics.partitions, usage.partitions - usage_.partitions);
  add(metrics.bytes, usage.bytes - usage_.bytes);
  add(group_bytes_, usage.bytes - usage_.bytes);
  add(metrics.locked, usage.locked - usage_.locked);
  add(metrics.delayed, usage.delayed - usage_.delayed);
  add(metrics.waiting_dead_letters, usage.waiting_dead_letters - usage_.waiting_dead_letters);
  usage_ = usage;
}

bool SharePartition::WindowMayGrow() const {
  return !closed_ && context_.resources.windows_may_grow(
                         static_cast<size_t>(group_bytes_.load(std::memory_order_relaxed)));
}

}  // namespace garam
