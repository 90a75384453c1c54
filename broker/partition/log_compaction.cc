#include "broker/partition/log_compaction.h"

#include <algorithm>
#include <string>
#include <utility>

#include "broker/replica/shard.h"

namespace garam {
namespace {

// A step holds a background thread for some milliseconds.
constexpr size_t kStepBytes = size_t{1} << 20;
// A pass over a larger log does not wait for the broker's budget: it must not fall behind.
constexpr int64_t kPacedBytesMax = int64_t{16} << 30;

// How long a log is left alone after somebody copied from it.
constexpr Duration kAfterCopy = Millis(10'000);

storage::CleaningPolicy PolicyOf(const TopicConfig& config) {
  return {config.min_cleanable_dirty_ratio, config.min_compaction_lag_ms,
          config.max_compaction_lag_ms};
}

}  // namespace

LogCompaction::LogCompaction(PartitionContext& context, const Leadership& leadership,
                             ProducerKeeper& producers)
    : context_(context), leadership_(leadership), producers_(producers) {}

void LogCompaction::OnCopied() { copied_at_ = context_.shard.now(); }

// The ends of segments are enough, for nothing less is compacted.
void LogCompaction::RaiseBound() {
  if (!context_.config->cleanup_compact || !leadership_.leading() || !leadership_.confirmed()) {
    return;
  }
  raft::Core& core = context_.replica.core();
  LogIndex everywhere = core.commit_index();
  for (const auto& [node, peer] : core.progress()) {
    if (!leadership_.IsLongUnreachable(node)) everywhere = std::min(everywhere, peer.durable);
  }
  if (everywhere < core.compact_before()) return;
  const LogIndex before = context_.replica.log().SealedBefore(everywhere + 1);
  if (before <= core.compact_before()) return;
  core.RaiseCompactBefore(before, context_.shard.now());
  context_.replica.MarkDirty();
}

std::optional<storage::CleaningChoice> LogCompaction::Offer() {
  const MonoTime now = context_.shard.now();
  const bool copied = copied_at_ && now - *copied_at_ < kAfterCopy;
  if (!context_.open || !context_.config->cleanup_compact || !producers_.ready() || copied) {
    return std::nullopt;
  }
  RaiseBound();
  const storage::Log& log = context_.replica.log();
  // A tiered topic can inherit the policy from a change of the brokers' default.
  if (!log.status().ok() || context_.config->remote_storage) return std::nullopt;
  // What open transactions have written may still be aborted.
  const LogIndex replicated = context_.replica.CompactBefore();
  const LogIndex decided = producers_.transactions().open_from().value_or(replicated);
  return storage::ChooseCleaning(log.SealedSegments(), log.clean_point(),
                                 std::min(replicated, decided), PolicyOf(*context_.config),
                                 context_.shard.clock().WallMs());
}

void LogCompaction::Start(const Limits& limits, DoneFn done) {
  const std::optional<storage::CleaningChoice> choice = Offer();
  if (!choice || !choice->due) return std::move(done)(absl::AbortedError("no compaction is due"));
  if (done_ || stopped_)
    return std::move(done)(absl::AbortedError("a compaction pass is already running"));
  done_ = std::move(done);
  const storage::Log& log = context_.replica.log();
  const TopicConfig& config = *context_.config;
  storage::CompactionInput input;
  input.dir = log.dir();
  input.segments = log.SealedSegments();
  input.segments.resize(choice->segments);
  input.clean = log.clean_point();
  input.producer_batches = producers_.state().BatchIndexes();
  input.now_ms = context_.shard.clock().WallMs();
  input.delete_retention_ms = config.delete_retention_ms;
  input.segment_bytes = config.segment_bytes;
  input.index_interval_bytes = config.index_interval_bytes;
  input.map_bytes = limits.map_bytes;
  input.secret = limits.secret;
  Run(std::move(input), limits.bytes_per_second);
}

void LogCompaction::Run(storage::CompactionInput input, int64_t bytes_per_second) {
  pacer_.emplace(bytes_per_second);
  paced_bytes_ = 0;
  int64_t log_bytes = 0;
  for (const storage::SealedSegment& segment : input.segments) log_bytes += segment.size_bytes;
  is_urgent_ = log_bytes > kPacedBytesMax;
  busy_ = true;
  // The map and the list of aborted transactions may be large: making them is work for the pool.
  Submit([self = shared_from_this(), &home = context_.shard.executor(),
          &files = context_.shard.log_env().fs, input = std::move(input),
          transactions = producers_.transactions(),
          start = context_.replica.log().local_start_offset()]() mutable {
    input.aborted = transactions.AbortedIn(start, input.segments.back().end.offset);
    auto run = std::make_shared<storage::CompactionRun>(files, std::move(input));
    home.Post([self, run = std::move(run)]() mutable {
      self->run_ = std::move(run);
      self->OnStep(storage::CompactionRun::Did::kSome);
    });
  });
}

void LogCompaction::Next() {
  busy_ = true;
  Task step = [self = shared_from_this(), &home = context_.shard.executor(), run = run_,
               &files = context_.shard.log_env().fs, directory = context_.replica.log().dir()] {
    Step did = run->Step(kStepBytes);
    home.Post([self, did = std::move(did), needs_space = storage::IsNearlyFull(files, directory)] {
      self->is_urgent_ |= needs_space;
      self->OnStep(did);
    });
  };
  Submit(std::move(step));
}

// A background thread gets almost no time on busy cores.
void LogCompaction::Submit(Task job) {
  if (is_urgent_) return context_.shard.pool().SubmitBulk(std::move(job));
  context_.shard.pool().SubmitBackground(std::move(job));
}

void LogCompaction::OnStep(const Step& did) {
  busy_ = false;
  if (abandoned_) return;
  if (stopped_) return End(absl::AbortedError("the partition is being closed"));
  if (context_.config->remote_storage) return End(absl::AbortedError("the topic is tiered"));
  // The log has dropped a segment that was still to be read.
  if (absl::IsNotFound(did.status()))
    return End(absl::AbortedError("a segment was deleted during the compaction pass"));
  if (!did.ok()) return End(did.status());
  if (*did == storage::CompactionRun::Did::kCleaned) {
    storage::CleanedSegment cleaned = run_->Take();
    std::string path = cleaned.path;
    const Offset end = cleaned.end.offset;
    absl::Status replaced = context_.replica.ReplaceSegments(std::move(cleaned));
    if (!replaced.ok()) {
      run_->Refused(std::move(path));
      return End(std::move(replaced));
    }
    context_.replica.events().OnCompacted(end);
  }
  if (*did == storage::CompactionRun::Did::kAll) {
    context_.replica.log().SetCleanPoint(run_->clean_point());
    producers_.OnCompacted(run_->clean_point().before);
    return End(absl::OkStatus());
  }
  ScheduleNext();
}

// The bytes of the last step count against the configured rate and against the broker's budget.
void LogCompaction::ScheduleNext() {
  const MonoTime now = context_.shard.now();
  const auto bytes =
      static_cast<size_t>(run_->bytes_moved() - std::exchange(paced_bytes_, run_->bytes_moved()));
  pacer_->Reserve(bytes, now);
  timer_ =
      context_.shard.executor().PostAt(pacer_->Reserve(0, now), [self = shared_from_this(), bytes] {
        self->timer_ = kNoTimer;
        if (!self->IsRunning()) return;
        if (self->is_urgent_) return self->Next();
        self->context_.shard.background().Run(
            {BackgroundWork::kCompaction, bytes, self->lifetime_.token(), [self] {
               if (self->IsRunning()) self->Next();
             }});
      });
}

void LogCompaction::End(absl::Status status) {
  if (run_ == nullptr) return Ended(status, {});
  busy_ = true;
  const CompactionDone did{run_->bytes_read(), run_->bytes_written(), run_->records_dropped()};
  Submit([self = shared_from_this(), &home = context_.shard.executor(),
          run = std::exchange(run_, nullptr), status = std::move(status), did]() mutable {
    run->Discard();
    run = nullptr;
    home.Post([self, status = std::move(status), did] { self->Ended(status, did); });
  });
}

void LogCompaction::Ended(const absl::Status& status, const CompactionDone& did) {
  busy_ = false;
  if (DoneFn done = std::exchange(done_, nullptr)) {
    std::move(done)(status.ok() ? absl::StatusOr<CompactionDone>(did) : status);
  }
  if (quiet_) std::exchange(quiet_, nullptr)();
}

void LogCompaction::Stop(Task quiet) {
  stopped_ = true;
  context_.shard.executor().Cancel(std::exchange(timer_, kNoTimer));
  quiet_ = std::move(quiet);
  if (busy_) return;
  if (!done_) return std::exchange(quiet_, nullptr)();
  End(absl::AbortedError("the partition is being closed"));
}

}  // namespace garam
