// The services of the cluster that share partitions use. ClusterShareBackend implements them, and
// tests have a fake.
//
// Threads: call a method on the executor of `shard`. `done` runs there, once, and never before the
//          method has returned.
// Errors:  each method makes one attempt, which ends within seconds. Any error that a method does
//          not name is transient, and the caller tries again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "broker/config/share_settings.h"
#include "broker/partition/partition.h"
#include "common/executor.h"
#include "common/types/share_state.h"
#include "common/types/topic_partition.h"

namespace garam {

class ShareBackend {
 public:
  virtual ~ShareBackend() = default;

  // The effective settings of the group. It is called for each request, so it must be cheap.
  virtual std::shared_ptr<const ShareSettings> SettingsOf(const std::string& group,
                                                          size_t shard) = 0;

  // Makes `owner` the owner of the state, and returns the state once that is committed. The result
  // contains every Store that has succeeded or will succeed for an earlier owner.
  // kFencedStateEpoch: a greater owner has loaded it. kGroupNotFound: there is no such share group.
  using LoadDone = absl::AnyInvocable<void(absl::StatusOr<ShareState>) &&>;
  virtual void Load(const SharePartitionKey& key, ShareOwner owner, size_t shard,
                    LoadDone done) = 0;

  // Replaces the state, and calls `done` once that is committed. `sequence` starts at 1 and
  // increases with each attempt of the owner, so that a delayed attempt cannot undo a later one.
  // kFencedStateEpoch: the state has been loaded by another owner, reset or deleted since `owner`
  // loaded it.
  using StoreDone = absl::AnyInvocable<void(absl::Status) &&>;
  virtual void Store(const SharePartitionKey& key, ShareOwner owner, int64_t sequence,
                     ShareState state, size_t shard, StoreDone done) = 0;

  // Writes one dead letter for each of the first offsets of `ranges`, which are ascending and not
  // empty. `done` receives the last offset whose letter is stored; all before it are stored too.
  // Every error is retried, including those that only an operator can correct. If the group no
  // longer has a dead-letter topic, it succeeds without writing.
  using LettersDone = absl::AnyInvocable<void(absl::StatusOr<Offset>) &&>;
  virtual void WriteDeadLetters(const std::string& group, std::shared_ptr<Partition> source,
                                std::vector<DeliveryRange> ranges, LettersDone done) = 0;

  // Calls ShareService::CheckOwner at the leaders of the partitions, which are given by topic ID.
  // `done` runs once each call has succeeded or failed.
  using PartitionIds = std::vector<std::pair<TopicId, int32_t>>;
  virtual void CheckOwners(const std::string& group, const PartitionIds& partitions, size_t shard,
                           Task done) = 0;

  struct LogEnd {
    Offset offset;
    std::vector<EpochStart> epochs{};  // As in ShareState. Release 0.2.0 reports none.
  };
  // Asks the leaders of `partitions` for their high watermarks. Returns one result per partition.
  using EndsDone = absl::AnyInvocable<void(std::vector<absl::StatusOr<LogEnd>>) &&>;
  virtual void FindEndOffsets(std::vector<TopicPartition> partitions, size_t shard,
                              EndsDone done) = 0;
};

}  // namespace garam
