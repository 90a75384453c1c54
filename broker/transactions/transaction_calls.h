// Sends this broker's transaction calls: markers to the leaders of a transaction's partitions, and
// joins (requests to verify or add partitions) to a transaction coordinator.
//
// The destination is looked up for each attempt, because leaders change. Calls that are due for the
// same broker at about the same time share one message. Calls to this broker do not use the
// network. Calls that are likely to be delayed at the destination use a separate slow lane, with
// its own limit on messages, so that they do not delay the others.
//
// Threads:   executor 0, where `done` runs too.
// Ownership: the objects that Env refers to must outlive it.
// Errors:    kTimedOut at the deadline; kThrottled if too many calls are pending; kUnknownTopic for
//            a partition that is missing from up-to-date metadata; otherwise the error from the
//            partition leader or the coordinator.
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
#include "common/lifetime.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam {

struct TransactionCallLimits {
  size_t pending_max = 100'000;  // Pending calls: one per join, and one per partition of a marker.
  size_t calls_max = 2'000;      // Calls per message.
  size_t name_bytes_max = 1 << 20;  // Bytes of topic names and transactional ids per message.
  size_t messages_max = 16;         // Messages in flight per broker and lane.
};

class TransactionCalls {
 public:
  using Done = absl::AnyInvocable<void(TransactionCallResult) &&>;

  struct Env {
    Executor& executor;  // 0
    const Clock& clock;
    NodeId self;
    PeerControl& control;
    std::function<std::shared_ptr<const MetadataImage>()> image;
    // Returns kNoNode if the partition has no leader.
    std::function<NodeId(RaftGroupId)> leader_of;
    // Serves calls whose destination is this broker.
    std::function<void(std::vector<TransactionCall>, TransactionsDone)> serve;
    // As CatchUpMetadata; the completion runs on `executor`.
    std::function<void(absl::AnyInvocable<void(absl::Status) &&>)> catch_up;
    // See Cluster::caught_up_once.
    std::function<bool()> caught_up_once;
  };

  explicit TransactionCalls(Env env, TransactionCallLimits limits = {});

  // Writes the marker to each of `partitions`. Returns one status per partition.
  void WriteMarkers(const TransactionMarker& marker, const std::vector<TopicPartition>& partitions,
                    MonoTime deadline, Done done);
  // Returns one status per partition.
  void Join(TransactionJoin join, MonoTime deadline, Done done);
  // Fails all pending and future calls with kShuttingDown.
  void Stop();

 private:
  struct PendingCall {
    TopicPartition partition;  // Only for a marker.
    TransactionCall call;      // With the destination of the latest attempt.
    MonoTime started_at;
    MonoTime deadline;
    Done done;
    TimerId timer = kNoTimer;  // For the deadline.
    MonoTime not_before{};     // The earliest time of the next attempt.
  };
  // The possible cause of a call's delay: a marker's partition, or the previous transaction of a
  // joining producer. The destination partition and the producer id (-1 for a marker).
  using Blocker = std::pair<RaftGroupId, int64_t>;
  // The destination broker, and whether this is its slow lane.
  using LaneId = std::pair<NodeId, bool>;
  struct Lane {
    std::deque<uint64_t> queue{};
    size_t messages_in_flight = 0;  // Messages.
  };

  void Add(TopicPartition partition, TransactionCall call, MonoTime deadline, Done done);
  std::optional<RaftGroupId> Locate(const PendingCall& pending) const;
  void Route(uint64_t id);
  void RouteLater(uint64_t id);
  void OnMissing(uint64_t id, const PendingCall& pending);
  void SendSoon();
  void SendTo(LaneId to, Lane& lane);
  void OnResponse(LaneId from, const std::vector<uint64_t>& ids,
                  absl::StatusOr<TransactionCallResults> results);
  static Blocker BlockerOf(const TransactionCall& call);
  void UpdateSlowSet(const TransactionCall& call, const absl::Status& status);
  bool IsFinal(const PendingCall& pending, const TransactionCallResult& result) const;
  void Finish(uint64_t id, TransactionCallResult result);
  void Fail(uint64_t id, const absl::Status& reason);

  const Env env_;
  const TransactionCallLimits limits_;
  uint64_t last_id_ = 0;
  uint64_t caught_up_through_ = 0;  // The image is newer than the calls up to this id.
  bool catching_up_ = false;
  absl::flat_hash_map<uint64_t, std::unique_ptr<PendingCall>> pending_;
  std::map<LaneId, Lane> lanes_;
  std::set<Blocker> slow_;          // Blockers that delayed their last call.
  std::vector<uint64_t> deferred_;  // Calls to route again when retry_alarm_ fires.
  Alarm retry_alarm_;
  bool send_posted_ = false;  // A task that sends the queued calls has been posted.
  Lifetime lifetime_;         // Ended by Stop.
};

}  // namespace garam
