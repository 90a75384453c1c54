// One ShareFetch over many partitions, which may be on several shards.
//
// A round tries partitions one after the other, because they share the limits of the fetch. The
// first round tries all of them. If it acquires nothing, the fetch waits, and each later round
// tries the partitions that have woken it.
//
// Acquired records are returned only after their share partitions have confirmed them.
//
// Threads:   the fetch's own shard ("home"). A round runs on the shards of its partitions.
// Ownership: its pending tasks keep it alive.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "broker/share/share_service.h"
#include "broker/share/share_shard.h"

namespace garam {

class ShareFetch final : public PendingShareFetch, public std::enable_shared_from_this<ShareFetch> {
 public:
  ShareFetch(ShareResources& resources, std::span<const std::unique_ptr<ShareShard>> shards,
             ShareFetchPlan plan, size_t home, ShareService::FetchDone done);

  void Start();
  void StopWaiting() override;
  void Cancel() override;

 private:
  // One task at a time has it. Partitions are indexes into the plan.
  struct Round {
    std::vector<size_t> partitions;
    AcquireLimits limits;  // The unused part of the limits of the fetch.
    size_t tried = 0;
    std::vector<std::pair<size_t, AcquiredRecords>> acquired{};
  };

  Executor& ExecutorOf(size_t partition) const;
  ShareShard& ShardOf(size_t partition) const;
  Executor& home() const { return *resources_.env.executors[home_]; }

  // On the shards of the partitions.
  void ContinueRound(std::unique_ptr<Round> round);
  void TryPartition(std::unique_ptr<Round> round);

  void StartRound(std::vector<size_t> partitions);
  void OnRoundEnded(Round& round);
  void OnWoken(size_t partition, const absl::Status& status);
  void OnConfirmed(size_t partition, const absl::Status& status);
  void Advance();
  void Finish();
  void LeavePartitions();

  ShareResources& resources_;
  const std::span<const std::unique_ptr<ShareShard>> shards_;
  const ShareFetchPlan plan_;
  const size_t home_;
  const int64_t id_;
  ShareService::FetchDone done_;  // Null once the fetch is cancelled.

  bool in_round_ = false;
  bool waits_ = true;  // False once the fetch has a reason to end.
  bool finished_ = false;
  bool bytes_min_applies_;
  std::vector<size_t> woken_;
  std::vector<bool> tried_;
  std::vector<AcquiredRecords> acquired_;
  std::vector<absl::Status> errors_;
  int64_t unconfirmed_ = 0;  // Negative if a confirmation arrives before its round has ended.
  TimerId timer_ = kNoTimer;
};

}  // namespace garam
