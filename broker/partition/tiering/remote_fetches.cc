#include "broker/partition/tiering/remote_fetches.h"

#include <algorithm>
#include <utility>

#include "common/mutation.h"
#include "common/records/record_batch.h"

namespace garam {
namespace {

// Further fetches start their downloads when one of these has ended.
constexpr size_t kLoadingOffsetsMax = 64;
constexpr size_t kMissesMax = 4 * kLoadingOffsetsMax;
constexpr Duration kMissRetryBackoff = Millis(500);
// Some consumers repeat a failed fetch without a backoff.
constexpr Duration kMissReportInterval = Millis(100);
// The fetches that still wait for a download ask for it again at this interval.
constexpr Duration kMissRecountInterval = Millis(500);
constexpr Duration kMissWantedFor = 4 * kMissRecountInterval;
constexpr Duration kMissKeptFor = std::chrono::seconds(30);
constexpr Duration kMissTrimInterval = std::chrono::seconds(1);

}  // namespace

RemoteFetches::RemoteFetches(const TierContext& context, RemoteBlocks& blocks,
                             std::function<void()> wake)
    : context_(context),
      blocks_(blocks),
      wake_(std::move(wake)),
      failing_(context.stats->failing),
      recount_(context.executor(), [this] { Recount(); }),
      trim_(context.executor(), [this] { Trim(); }) {}

RemoteBlocks::BlockPtr RemoteFetches::FindOrLoad(Offset offset) {
  if (RemoteBlocks::BlockPtr block = blocks_.Find(offset)) return block;
  // This replica has yet to learn that the upload is committed.
  if (context_.state() == nullptr || offset >= context_.state()->end) return nullptr;
  const MonoTime wanted_until = context_.now() + kMissWantedFor;
  blocks_.ExtendWait(offset, wanted_until);
  const auto known = misses_.find(offset);
  if (known != misses_.end() &&
      (known->second.is_loading || context_.now() < known->second.failed_at + kMissRetryBackoff)) {
    return nullptr;
  }
  const auto is_loading = [](const auto& miss) { return miss.second.is_loading; };
  if (std::cmp_greater_equal(std::ranges::count_if(misses_, is_loading), kLoadingOffsetsMax)) {
    return nullptr;
  }
  if (misses_.size() >= kMissesMax) std::erase_if(misses_, std::not_fn(is_loading));
  misses_[offset].is_loading = true;
  recount_.ArmNoLaterThan(context_.now() + kMissRecountInterval);
  blocks_.Load(offset, wanted_until,
               [this, offset](const absl::StatusOr<RemoteBlocks::BlockPtr>& block) {
                 OnLoaded(offset, block.status());
               });
  return nullptr;
}

void RemoteFetches::OnLoaded(Offset offset, const absl::Status& status) {
  // Retention may have deleted the object meanwhile. The fetch is then out of range.
  if (status.ok() || absl::IsCancelled(status) || offset < context_.log().start_offset()) {
    misses_.erase(offset);
  } else {
    Miss& miss = misses_.at(offset);
    miss = {.error = status, .failed_at = context_.now(), .report_at = miss.report_at};
    context_.remote->Warn(context_.partition.identity.name(), "read remote records", status);
  }
  Trim();
  wake_();
}

void RemoteFetches::Recount() {
  if (std::ranges::none_of(misses_, [](const auto& miss) { return miss.second.is_loading; }))
    return;
  recount_.ArmNoLaterThan(context_.now() + kMissRecountInterval);
  wake_();
}

void RemoteFetches::Trim() {
  std::erase_if(misses_, [before = context_.now() - kMissKeptFor](const auto& miss) {
    return !miss.second.is_loading && miss.second.failed_at <= before;
  });
  const bool has_error =
      std::ranges::any_of(misses_, [](const auto& miss) { return !miss.second.error.ok(); });
  failing_.Set(has_error ? 1 : 0);
  if (has_error) trim_.ArmNoLaterThan(context_.now() + kMissTrimInterval);
}

// The next block follows, so a fetch must not wait for more bytes at the end of this one.
ReadForecast RemoteFetches::Forecast(const ReadSpec& spec, Offset end) {
  const RemoteBlocks::BlockPtr block = FindOrLoad(spec.from);
  if (block == nullptr) return {.is_downloading = true};
  const size_t size = block->info().size;
  return {.bytes = block->info().end < end ? std::max(size, spec.bytes_max) : size};
}

absl::Status RemoteFetches::Read(const ReadSpec& spec, Offset end, ReadResult& result) {
  const RemoteBlocks::BlockPtr block = FindOrLoad(spec.from);
  if (block == nullptr) {
    const auto miss = misses_.find(spec.from);
    if (miss == misses_.end() || miss->second.error.ok() ||
        context_.now() < miss->second.report_at) {
      return absl::OkStatus();
    }
    miss->second.report_at = context_.now() + kMissReportInterval;
    return RemoteReadError();
  }
  result.batches = block->Read(
      spec.from, end, spec.bytes_max, spec.first_batch_whole,
      [&](const Bytes& part) { return context_.remote->ForResponse(part, block->info().size); });
  if (result.batches.empty()) return absl::OkStatus();
  for (const Bytes& batch : result.batches) result.bytes += batch.size();
  const Offset next = RecordBatchView(result.batches.back().data()).next_offset();
  if (spec.isolation == Isolation::kReadCommitted && !Mutated(Mutation::kRemoteAbortsOmitted)) {
    result.aborted = storage::Overlapping(block->aborted(), spec.from, next);
  }
  blocks_.OnRead(*block, next, spec.may_repeat);
  return absl::OkStatus();
}

}  // namespace garam
