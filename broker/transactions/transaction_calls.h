// What this broker asks of others for transactions: markers for the partitions that a transaction
// wrote to, and what a coordinator knows of a producer's transaction.
//
// Whose turn it is to answer is looked up at each try, for leaders move. What is to go to one
// broker at about the same time goes in one message. What this broker leads itself does not travel.
// Calls that are likely to be held up at the other broker go in separate messages, with a separate
// limit, so that they do not delay the others.
//
// Threads:   executor 0, where `done` runs too.
// Ownership: what Env refers to outlives it.
// Errors:    kTimedOut at the deadline; kThrottled while too much is under way; kUnknownTopic for a
//            partition that up-to-date metadata lacks; else what the partition's leader, or the
//            coordinator, says.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "broker/peers/peers.h"
#include "broker/peers/transactions.h"
#include "common/alarm.h"
#include "common/clock.h"
#include "common/executor.h"
#include "coordinator/metadata/metadata_image.h"

namespace garam {

struct TransactionCallLimits {
  size_t waiting_max = 100'000;  // Partitions to be told, and coordinators to be asked.
  size_t calls_max = 2'000;      // In one message.
  size_t text_max = 1 << 20;     // The same, in bytes of names.
  size_t messages_max = 16;      // Under way to one broker, in each lane.
};

class TransactionCalls {
 public:
  using Done = absl::AnyInvocable<void(TransactionAnswer) &&>;

  struct Env {
    Executor& executor;  // 0
    const Clock& clock;
    NodeId self;
    PeerControl& control;
    std::function<std::shared_ptr<const MetadataImage>()> image;
    // kNoNode while there is none.
    std::function<NodeId(RaftGroupId)> leader_of;
    // This broker is the one to answer.
    std::function<void(std::vector<TransactionCall>, TransactionsDone)> serve;
    // As CatchUpMetadata; the completion runs on `executor`.
    std::function<void(absl::AnyInvocable<void(absl::Status) &&>)> catch_up;
    // As Cluster's.
    std::function<bool()> caught_up_once;
  };

  explicit TransactionCalls(Env env, TransactionCallLimits limits = {});

  // Ends the transaction in each of `partitions`; one status each.
  void WriteMarkers(const TransactionMarker& marker, const std::vector<TopicPartition>& partitions,
                    MonoTime deadline, Done done);
  // One status a partition.
  void Join(TransactionJoin join, MonoTime deadline, Done done);
  // Everything under way ends with kShuttingDown, and so does what comes later.
  void Stop();

 private:
  struct Waiting {
    TopicPartition partition;  // Of a marker.
    TransactionCall call;      // `at` as looked up last.
    MonoTime since;
    MonoTime deadline;
    Done done;
    TimerId timer = kNoTimer;  // For the deadline.
    MonoTime not_before{};     // Of the next attempt.
  };
  // What a call may have to wait for: a marker's partition, or the last transaction of a joining
  // producer.
  using Blocker = std::pair<RaftGroupId, int64_t>;
  // The broker, and whether the calls' blockers are slow.
  using LaneId = std::pair<NodeId, bool>;
  struct Lane {
    std::deque<uint64_t> queue{};
    size_t under_way = 0;  // Messages.
  };

  void Add(TopicPartition partition, TransactionCall call, MonoTime deadline, Done done);
  std::optional<RaftGroupId> Locate(const Waiting& waiting) const;
  void Place(uint64_t id);
  void PlaceLater(uint64_t id);
  void OnMissing(uint64_t id, const Waiting& waiting);
  void SendSoon();
  void SendTo(LaneId to, Lane& lane);
  void OnAnswers(LaneId from, const std::vector<uint64_t>& ids,
                 absl::StatusOr<TransactionAnswers> answers);
  static Blocker BlockerOf(const TransactionCall& call);
  void NoteSpeed(const TransactionCall& call, const absl::Status& status);
  bool IsFinal(const Waiting& waiting, const TransactionAnswer& answer) const;
  void Finish(uint64_t id, TransactionAnswer answer);
  void Fail(uint64_t id, const absl::Status& reason);

  const Env env_;
  const TransactionCallLimits limits_;
  uint64_t last_id_ = 0;
  uint64_t caught_up_through_ = 0;  // The image is newer than the calls up to this id.
  bool catching_up_ = false;
  absl::flat_hash_map<uint64_t, std::unique_ptr<Waiting>> waiting_;
  std::map<LaneId, Lane> lanes_;
  std::set<Blocker> slow_;       // They held up their last call.
  std::vector<uint64_t> later_;  // To be placed anew when the alarm rings.
  Alarm again_;
  bool sending_ = false;  // At the end of the turn.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace garam
