#include "broker/upkeep/cleaner.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/logging.h"
#include "common/status.h"

namespace garam {
namespace {

// What has failed is likely to fail again: a damaged segment, a full disk.
constexpr int kHeldBackRests = 20;

// However short a rest is wanted: every partition is asked after it.
constexpr Duration kRestMin = Millis(10);

// Bounds the time that one task of a look takes on the event loop.
constexpr int kPartitionsPerTask = 256;

// Whether `a` is to be cleaned before `b`.
bool Sooner(const storage::CleaningChoice& a, const storage::CleaningChoice& b) {
  if (a.overdue != b.overdue) return a.overdue;
  return a.dirty_ratio > b.dirty_ratio;
}

}  // namespace

Cleaner::Cleaner(const Sweep::Env& env, const CleanerSettings& settings, Random& random,
                 CleanerCounts& counts)
    : settings_(settings), random_(random), counts_(counts), sweep_(env, [this] { Look(); }) {
  Rest();
}

void Cleaner::SetSettings(const CleanerSettings& settings) {
  if (std::exchange(settings_, settings).backoff <= settings.backoff) return;
  sweep_.CancelStep();
  Rest();
}

void Cleaner::Rest() { sweep_.StepAt(sweep_.now() + std::max(settings_.backoff, kRestMin)); }

void Cleaner::Look() {
  if (unheard_ > 0) return;
  offered_.clear();
  const MonoTime now = sweep_.now();
  std::erase_if(held_back_, [now](const auto& held) { return held.second <= now; });
  unheard_ = 1;
  AskFrom(RaftGroupId(0));
}

void Cleaner::AskFrom(RaftGroupId first) {
  for (int visited = 0; visited < kPartitionsPerTask; ++visited) {
    const Sweep::PartitionPtr partition = sweep_.PartitionFrom(first);
    if (partition == nullptr) return EndLookIfComplete();
    first = RaftGroupId(partition->group().value() + 1);
    if (partition->config()->cleanup_compact) Ask(partition);
  }
  sweep_.OnHomeExecutor([this](RaftGroupId next) { AskFrom(next); })(first);
}

void Cleaner::Ask(const Sweep::PartitionPtr& partition) {
  const RaftGroupId group = partition->group();
  compacted_.insert(group);
  if (held_back_.contains(group) || under_way_.contains(group)) return;
  ++unheard_;
  auto offer =
      sweep_.OnHomeExecutor([this, partition](const auto& choice) { OnOffer(partition, choice); });
  sweep_.Visit(partition, [offer = std::move(offer)](DataPartition& here) mutable {
    offer(here.OfferCompaction());
  });
}

void Cleaner::OnOffer(const Sweep::PartitionPtr& partition,
                      const std::optional<storage::CleaningChoice>& choice) {
  if (choice) {
    std::lock_guard lock(counts_.mutex);
    counts_.dirt[partition->group()] = {partition->topic(), choice->dirty_ratio};
  }
  if (choice && choice->due) offered_.push_back({partition, *choice});
  EndLookIfComplete();
}

void Cleaner::EndLookIfComplete() {
  if (--unheard_ > 0) return;
  {
    // Forgets the logs that were deleted, or are no longer compacted.
    std::lock_guard lock(counts_.mutex);
    std::erase_if(counts_.dirt,
                  [this](const auto& log) { return !compacted_.contains(log.first); });
  }
  compacted_.clear();
  std::stable_sort(offered_.begin(), offered_.end(),
                   [](const Offered& a, const Offered& b) { return Sooner(a.choice, b.choice); });
  CleanOffered();
}

void Cleaner::CleanOffered() {
  for (; !offered_.empty() && under_way_.size() < settings_.threads; offered_.pop_front()) {
    under_way_.insert(offered_.front().partition->group());
    Clean(offered_.front().partition);
  }
  // Other partitions may become due meanwhile.
  Rest();
}

void Cleaner::Clean(const Sweep::PartitionPtr& partition) {
  const auto threads = static_cast<int64_t>(settings_.threads);
  DataPartition::CompactionLimits limits;
  limits.map_bytes = static_cast<size_t>(settings_.dedupe_bytes / threads);
  if (settings_.bytes_per_second > 0) {
    limits.bytes_per_second = std::max<int64_t>(1, settings_.bytes_per_second / threads);
  }
  limits.secret = {random_.Next(), random_.Next()};
  // The partition keeps `done`, which must not keep the partition.
  auto done =
      sweep_.OnHomeExecutor([this, group = partition->group(),
                             name = absl::StrCat(partition->topic(), "-", partition->index())](
                                const auto& did) { OnCleaned(group, name, did); });
  sweep_.Visit(partition, [limits, done = std::move(done)](DataPartition& here) mutable {
    here.Compact(limits, std::move(done));
  });
}

void Cleaner::OnCleaned(RaftGroupId group, const std::string& name,
                        const absl::StatusOr<CompactionDone>& done) {
  under_way_.erase(group);
  // A look asks every partition, so the next one waits until these are done or a rest is over.
  const bool more_offered = unheard_ == 0 && !offered_.empty();
  if (done.ok()) {
    ++counts_.passes;
    counts_.bytes_read += static_cast<uint64_t>(done->bytes_read);
    counts_.bytes_written += static_cast<uint64_t>(done->bytes_written);
    counts_.records_dropped += done->records_dropped;
    LogInfo("{}: compacted: {} bytes read, {} written, {} records dropped", name, done->bytes_read,
            done->bytes_written, done->records_dropped);
    return more_offered ? CleanOffered() : Look();
  }
  if (!absl::IsAborted(done.status())) {
    ++counts_.failures;
    LogWarn("{}: compaction failed: {}", name, done.status().ToString());
    held_back_[group] = sweep_.now() + kHeldBackRests * settings_.backoff;
  }
  return more_offered ? CleanOffered() : Rest();
}

}  // namespace garam
