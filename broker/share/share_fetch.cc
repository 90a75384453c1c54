#include "broker/share/share_fetch.h"

#include <algorithm>
#include <numeric>

#include "common/status.h"

namespace garam {
namespace {

std::vector<size_t> AllIndexes(size_t count) {
  std::vector<size_t> indexes(count);
  std::iota(indexes.begin(), indexes.end(), 0);
  return indexes;
}

}  // namespace

ShareFetch::ShareFetch(ShareResources& resources,
                       std::span<const std::unique_ptr<ShareShard>> shards, ShareFetchPlan plan,
                       size_t home, ShareService::FetchDone done)
    : resources_(resources),
      shards_(shards),
      plan_(std::move(plan)),
      home_(home),
      id_(resources.NextId()),
      done_(std::move(done)),
      bytes_min_applies_(plan_.limits.bytes_min > 1),
      tried_(plan_.partitions.size()),
      acquired_(plan_.partitions.size()),
      errors_(plan_.partitions.size()) {}

Executor& ShareFetch::ExecutorOf(size_t partition) const {
  return *resources_.env.executors[plan_.partitions[partition]->shard()];
}

ShareShard& ShareFetch::ShardOf(size_t partition) const {
  return *shards_[plan_.partitions[partition]->shard()];
}

void ShareFetch::Start() {
  if (plan_.deadline <= resources_.env.clock.Mono()) waits_ = bytes_min_applies_ = false;
  StartRound(AllIndexes(plan_.partitions.size()));
}

void ShareFetch::StopWaiting() {
  waits_ = false;
  home().Post([self = shared_from_this()] { self->Advance(); });
}

void ShareFetch::Cancel() {
  done_ = nullptr;
  StopWaiting();
}

// The round visits each shard once, beginning with that of its first partition.
void ShareFetch::StartRound(std::vector<size_t> partitions) {
  if (!partitions.empty()) {
    const size_t first = plan_.partitions[partitions.front()]->shard();
    std::ranges::stable_sort(partitions, {}, [&](size_t partition) {
      return (plan_.partitions[partition]->shard() + shards_.size() - first) % shards_.size();
    });
  }
  auto round = std::make_unique<Round>(Round{std::move(partitions), plan_.limits});
  if (!bytes_min_applies_) round->limits.bytes_min = 1;
  in_round_ = true;
  ContinueRound(std::move(round));
}

void ShareFetch::ContinueRound(std::unique_ptr<Round> round) {
  const AcquireLimits& left = round->limits;
  if (round->tried == round->partitions.size() || left.records_max <= 0 ||
      (left.bytes_max == 0 && !left.first_batch_whole)) {
    return home().Post(
        [self = shared_from_this(), round = std::move(round)] { self->OnRoundEnded(*round); });
  }
  Executor& executor = ExecutorOf(round->partitions[round->tried]);
  executor.Post([self = shared_from_this(), round = std::move(round)]() mutable {
    self->TryPartition(std::move(round));
  });
}

void ShareFetch::TryPartition(std::unique_ptr<Round> round) {
  const size_t partition = round->partitions[round->tried++];
  AcquireRequest request{id_, plan_.member.id, round->limits, plan_.acknowledged_at};
  request.wake = [self = shared_from_this(), partition](absl::Status status) {
    self->home().Post(
        [self, partition, status = std::move(status)] { self->OnWoken(partition, status); });
  };
  request.confirmed = [self = shared_from_this(), partition](absl::Status status) {
    self->home().Post(
        [self, partition, status = std::move(status)] { self->OnConfirmed(partition, status); });
  };
  request.done = [self = shared_from_this(), partition,
                  round = std::move(round)](AcquiredRecords records) mutable {
    if (!records.ranges.empty()) {
      AcquireLimits& left = round->limits;
      left.records_max = records.is_last_attempt ? 0 : left.records_max - records.count();
      left.has_records = true;
      left.bytes_max -= std::min(left.bytes_max, records.bytes());
      left.bytes_min = 1;
      left.first_batch_whole = false;
      round->acquired.emplace_back(partition, std::move(records));
    }
    self->ContinueRound(std::move(round));
  };
  const absl::StatusOr<SharePartition*> share =
      ShardOf(partition).Open(plan_.member.group, plan_.partitions[partition]);
  if (!share.ok()) return request.End(share.status());
  (*share)->Acquire(std::move(request));
}

void ShareFetch::OnRoundEnded(Round& round) {
  in_round_ = false;
  for (size_t i = 0; i < round.tried; ++i) tried_[round.partitions[i]] = true;
  size_t bytes = 0;
  for (auto& [partition, records] : round.acquired) {
    bytes += records.bytes();
    acquired_[partition] = std::move(records);
    ++unconfirmed_;
    waits_ = false;
  }
  if (bytes > 0 && done_ != nullptr && plan_.on_acquired) plan_.on_acquired(bytes);
  Advance();
}

void ShareFetch::OnWoken(size_t partition, const absl::Status& status) {
  if (finished_) return;
  if (status.ok()) {
    woken_.push_back(partition);
  } else {
    errors_[partition] = status;
    waits_ = false;
  }
  Advance();
}

void ShareFetch::OnConfirmed(size_t partition, const absl::Status& status) {
  if (!status.ok()) {
    errors_[partition] =
        MakeError(Errc::kNotLeader, "this broker could not confirm that it is the leader");
  }
  --unconfirmed_;
  Advance();
}

void ShareFetch::Advance() {
  if (finished_ || in_round_ || unconfirmed_ > 0) return;
  if (!waits_) return Finish();
  if (resources_.env.clock.Mono() >= plan_.deadline) {
    if (!bytes_min_applies_) return Finish();
    waits_ = bytes_min_applies_ = false;
    return StartRound(AllIndexes(plan_.partitions.size()));
  }
  if (!woken_.empty()) return StartRound(std::exchange(woken_, {}));
  if (timer_ != kNoTimer) return;
  timer_ = home().PostAt(plan_.deadline, [self = shared_from_this()] {
    self->timer_ = kNoTimer;
    self->Advance();
  });
}

void ShareFetch::Finish() {
  finished_ = true;
  if (timer_ != kNoTimer) home().Cancel(timer_);
  LeavePartitions();
  if (done_ == nullptr) return;
  ShareService::FetchResults results;
  results.reserve(acquired_.size());
  for (size_t i = 0; i < acquired_.size(); ++i) {
    if (errors_[i].ok()) {
      results.emplace_back(std::move(acquired_[i]));
    } else {
      results.emplace_back(errors_[i]);
    }
  }
  std::exchange(done_, nullptr)(std::move(results));
}

// Stops waiting at the partitions, and tells them whether their records are sent.
void ShareFetch::LeavePartitions() {
  enum class Records : uint8_t { kNone, kSent, kUnsent };
  std::vector<std::vector<std::pair<size_t, Records>>> by_shard(shards_.size());
  for (size_t i = 0; i < tried_.size(); ++i) {
    if (!tried_[i]) continue;
    Records records = errors_[i].ok() && done_ != nullptr ? Records::kSent : Records::kUnsent;
    if (acquired_[i].ranges.empty()) records = Records::kNone;
    by_shard[plan_.partitions[i]->shard()].emplace_back(i, records);
  }
  for (auto& partitions : by_shard) {
    if (partitions.empty()) continue;
    Executor& executor = ExecutorOf(partitions.front().first);
    executor.Post([self = shared_from_this(), partitions = std::move(partitions)] {
      const ShareMember& member = self->plan_.member;
      for (const auto& [i, records] : partitions) {
        SharePartition* const share =
            self->ShardOf(i).Find(member.group, *self->plan_.partitions[i]);
        if (share == nullptr) continue;
        if (records != Records::kSent) share->StopWaiting(self->id_);
        if (records == Records::kSent) share->MarkSent(self->id_);
        if (records == Records::kUnsent) share->UndoAcquire(self->id_);
      }
    });
  }
}

}  // namespace garam
