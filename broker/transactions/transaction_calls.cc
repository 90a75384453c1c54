#include "broker/transactions/transaction_calls.h"

#include <algorithm>
#include <array>
#include <string>

#include "common/mutation.h"
#include "common/status.h"
#include "common/types/group_partition.h"
#include "common/types/partial_responses.h"

namespace garam {
namespace {

constexpr Duration kCallRetryDelay = Millis(20);
// A call that keeps failing backs off for its age divided by this, up to kBackoffMax.
constexpr int kBackoffDivisor = 8;
constexpr Duration kBackoffMax = Millis(200);
// A call that is younger than this is not slow; it only missed the response to its message.
constexpr Duration kSlowAfter = Millis(100);
// A producer may begin its next transaction before the markers of the previous one are written. Its
// join is retried for this long; after that, the client must retry.
constexpr Duration kPreviousTransactionWait = Millis(100);

// Whether the error is transient and independent of the transaction: the leader has changed, or is
// temporarily unavailable.
bool IsTransient(const absl::Status& status) {
  static constexpr std::array kTransient = {
      Errc::kNotLeader,         Errc::kLeaderNotReady,
      Errc::kUnknownTopic,      Errc::kTimedOut,
      Errc::kNotEnoughReplicas, Errc::kNotEnoughReplicasAfterAppend,
      Errc::kStorage,           Errc::kThrottled,
      Errc::kShuttingDown,      Errc::kCoordinatorNotAvailable,
      Errc::kNotCoordinator,    Errc::kCoordinatorLoading};
  return !status.ok() &&
         std::find(kTransient.begin(), kTransient.end(), ErrcOf(status)) != kTransient.end();
}

size_t NameBytesOf(const TransactionCall& call) {
  const auto* const join = std::get_if<TransactionJoin>(&call.body);
  if (join == nullptr) return 0;
  size_t bytes = join->transactional_id.size();
  for (const TopicPartition& partition : join->partitions) bytes += partition.first.size();
  return bytes;
}

size_t StatusCountOf(const TransactionCall& call) {
  const auto* const join = std::get_if<TransactionJoin>(&call.body);
  return join == nullptr ? 1 : join->partitions.size();
}

absl::Status Stopping() { return MakeError(Errc::kShuttingDown, "the broker is stopping"); }

}  // namespace

TransactionCalls::TransactionCalls(Env env, TransactionCallLimits limits)
    : env_(std::move(env)), limits_(limits), retry_alarm_(env_.executor, [this] {
        for (const uint64_t id : std::exchange(deferred_, {})) Route(id);
      }) {}

void TransactionCalls::WriteMarkers(const TransactionMarker& marker,
                                    const std::vector<TopicPartition>& partitions,
                                    MonoTime deadline, Done done) {
  const auto result = std::make_shared<TransactionCallResult>(partitions.size());
  PartialResponses parts(
      [result, done = std::move(done)]() mutable { std::move(done)(std::move(*result)); });
  for (size_t i = 0; i < partitions.size(); ++i) {
    Add(partitions[i], {RaftGroupId(0), marker}, deadline,
        parts.Expect([result, i](const TransactionCallResult& statuses) {
          (*result)[i] = statuses.front();
        }));
  }
  parts.AllRequested();
}

void TransactionCalls::Join(TransactionJoin join, MonoTime deadline, Done done) {
  if (join.partitions.empty()) return std::move(done)({});
  Add({}, {RaftGroupId(0), std::move(join)}, deadline, std::move(done));
}

void TransactionCalls::Stop() {
  lifetime_.End();
  retry_alarm_.Cancel();
  std::vector<uint64_t> ids;
  ids.reserve(pending_.size());
  for (const auto& [id, pending] : pending_) ids.push_back(id);
  std::sort(ids.begin(), ids.end());
  for (const uint64_t id : ids) Fail(id, Stopping());
}

void TransactionCalls::Add(TopicPartition partition, TransactionCall call, MonoTime deadline,
                           Done done) {
  const uint64_t id = ++last_id_;
  pending_[id] = std::make_unique<PendingCall>(PendingCall{
      std::move(partition), std::move(call), env_.clock.Mono(), deadline, std::move(done)});
  if (lifetime_.ended()) return Fail(id, Stopping());
  if (pending_.size() > limits_.pending_max) {
    return Fail(id,
                MakeError(Errc::kThrottled,
                          "too many transaction markers and verifications are pending; try again"));
  }
  pending_[id]->timer = env_.executor.PostAt(deadline, lifetime_.Guard([this, id] {
    Fail(id, MakeError(Errc::kTimedOut,
                       "the partition leader or transaction coordinator did not respond in time"));
  }));
  Route(id);
}

// Returns nullopt if the metadata lacks the topic or the partition.
std::optional<RaftGroupId> TransactionCalls::Locate(const PendingCall& pending) const {
  const std::shared_ptr<const MetadataImage> image = env_.image();
  const auto* const join = std::get_if<TransactionJoin>(&pending.call.body);
  const std::shared_ptr<const TopicImage> topic =
      image->FindTopic(join == nullptr ? pending.partition.first : kTransactionsTopic);
  if (topic == nullptr) return std::nullopt;
  const PartitionImage* const partition =
      topic->Find(join == nullptr ? pending.partition.second
                                  : GroupPartition(join->transactional_id,
                                                   static_cast<int32_t>(topic->partitions.size())));
  if (partition == nullptr) return std::nullopt;
  return partition->group;
}

void TransactionCalls::Route(uint64_t id) {
  const auto found = pending_.find(id);
  if (found == pending_.end()) return;
  PendingCall& pending = *found->second;
  if (env_.clock.Mono() < pending.not_before) return RouteLater(id);
  // Metadata stored before a restart may name a topic that has been recreated since. The old
  // partition may still be open on this broker, and would receive the marker.
  const bool is_marker = std::holds_alternative<TransactionMarker>(pending.call.body);
  if (is_marker && !env_.caught_up_once()) return RouteLater(id);
  const std::optional<RaftGroupId> group = Locate(pending);
  if (!group) return OnMissing(id, pending);
  const NodeId leader = env_.leader_of(*group);
  if (leader == kNoNode) return RouteLater(id);
  pending.call.destination = *group;
  lanes_[{leader, slow_.contains(BlockerOf(pending.call))}].queue.push_back(id);
  SendSoon();
}

// The partition existed before the call was made. Only an image that is newer than the call proves
// that it has been deleted since; an older one may not have the topic yet.
void TransactionCalls::OnMissing(uint64_t id, const PendingCall& pending) {
  if (id <= caught_up_through_ || (Mutated(Mutation::kUnknownMeansDeleted) &&
                                   env_.clock.Mono() - pending.started_at >= Millis(3000))) {
    return Fail(id, std::holds_alternative<TransactionMarker>(pending.call.body)
                        ? MakeError(Errc::kUnknownTopic, "the partition has been deleted")
                        : MakeError(Errc::kInvalidProducerIdMapping,
                                    "no transactional id has been used in this cluster"));
  }
  RouteLater(id);
  if (std::exchange(catching_up_, true)) return;
  env_.catch_up(lifetime_.Guard([this, through = last_id_](const absl::Status& status) {
    catching_up_ = false;
    if (status.ok()) caught_up_through_ = through;
  }));
}

void TransactionCalls::RouteLater(uint64_t id) {
  deferred_.push_back(id);
  retry_alarm_.ArmNoLaterThan(env_.clock.Mono() + kCallRetryDelay);
}

void TransactionCalls::SendSoon() {
  if (std::exchange(send_posted_, true)) return;
  env_.executor.Post(lifetime_.Guard([this] {
    send_posted_ = false;
    for (auto& [to, lane] : lanes_) {
      while (!lane.queue.empty() && lane.messages_in_flight < limits_.messages_max) {
        SendTo(to, lane);
      }
    }
  }));
}

// Markers and joins never share a message. A join may wait at the coordinator for the response to a
// marker, and that response would wait for the join.
void TransactionCalls::SendTo(LaneId to, Lane& lane) {
  std::vector<uint64_t> other_kind;
  std::vector<uint64_t> ids;
  std::vector<TransactionCall> calls;
  size_t name_bytes = 0;
  while (!lane.queue.empty() && calls.size() < limits_.calls_max &&
         name_bytes < limits_.name_bytes_max) {
    const uint64_t id = lane.queue.front();
    lane.queue.pop_front();
    const auto pending = pending_.find(id);
    if (pending == pending_.end()) continue;  // The call has timed out.
    if (!calls.empty() && calls.front().body.index() != pending->second->call.body.index()) {
      other_kind.push_back(id);
      continue;
    }
    name_bytes += NameBytesOf(pending->second->call);
    calls.push_back(pending->second->call);
    ids.push_back(id);
  }
  lane.queue.insert(lane.queue.begin(), other_kind.begin(), other_kind.end());
  if (ids.empty()) return;
  ++lane.messages_in_flight;
  TransactionsDone on_response = lifetime_.Guard(
      [this, to, ids = std::move(ids)](absl::StatusOr<TransactionCallResults> results) {
        OnResponse(to, ids, std::move(results));
      });
  if (to.first == env_.self) {
    env_.serve(std::move(calls), std::move(on_response));
  } else {
    env_.control.AskTransactions(to.first, std::move(calls), std::move(on_response));
  }
}

void TransactionCalls::OnResponse(LaneId from, const std::vector<uint64_t>& ids,
                                  absl::StatusOr<TransactionCallResults> results) {
  --lanes_.at(from).messages_in_flight;
  SendSoon();
  for (size_t i = 0; i < ids.size(); ++i) {
    const auto found = pending_.find(ids[i]);
    if (found == pending_.end()) continue;
    TransactionCallResult result;
    if (results.ok() && i < results->size()) result = std::move((*results)[i]);
    PendingCall& pending = *found->second;
    const size_t count = StatusCountOf(pending.call);
    if (result.size() == 1) result.resize(count, absl::Status(result.front()));
    // The broker sent no usable response and may be down. A new leader is elected shortly.
    if (result.size() != count) {
      RouteLater(ids[i]);
      continue;
    }
    const MonoTime now = env_.clock.Mono();
    const bool recent = now - pending.started_at < kSlowAfter;
    if (!recent || result.front().ok()) UpdateSlowSet(pending.call, result.front());
    if (IsFinal(pending, result)) {
      Finish(ids[i], std::move(result));
      continue;
    }
    if (recent && !result.front().ok() && ErrcOf(result.front()) == Errc::kTimedOut) {
      Route(ids[i]);
      continue;
    }
    const Duration backoff = std::min((now - pending.started_at) / kBackoffDivisor, kBackoffMax);
    if (backoff > kCallRetryDelay) pending.not_before = now + backoff;
    RouteLater(ids[i]);
  }
}

TransactionCalls::Blocker TransactionCalls::BlockerOf(const TransactionCall& call) {
  const auto* const join = std::get_if<TransactionJoin>(&call.body);
  return {call.destination, join == nullptr ? -1 : join->producer.id};
}

void TransactionCalls::UpdateSlowSet(const TransactionCall& call, const absl::Status& status) {
  const bool delayed = !status.ok() && (ErrcOf(status) == Errc::kTimedOut ||
                                        ErrcOf(status) == Errc::kConcurrentTransactions);
  if (!delayed) {
    slow_.erase(BlockerOf(call));
    return;
  }
  // Bounds the set, because producers and partitions may disappear while they are slow. Those that
  // are still slow are added again.
  if (slow_.size() >= limits_.pending_max) slow_.clear();
  slow_.insert(BlockerOf(call));
}

bool TransactionCalls::IsFinal(const PendingCall& pending,
                               const TransactionCallResult& result) const {
  const auto* const join = std::get_if<TransactionJoin>(&pending.call.body);
  const bool awaits_previous = join != nullptr && !join->verify_only &&
                               env_.clock.Mono() - pending.started_at < kPreviousTransactionWait;
  return std::none_of(result.begin(), result.end(), [&](const absl::Status& status) {
    return IsTransient(status) ||
           (awaits_previous && !status.ok() && ErrcOf(status) == Errc::kConcurrentTransactions);
  });
}

void TransactionCalls::Finish(uint64_t id, TransactionCallResult result) {
  const auto found = pending_.find(id);
  if (found == pending_.end()) return;
  const std::unique_ptr<PendingCall> pending = std::move(found->second);
  pending_.erase(found);
  env_.executor.Cancel(pending->timer);
  std::move(pending->done)(std::move(result));
}

void TransactionCalls::Fail(uint64_t id, const absl::Status& reason) {
  const auto found = pending_.find(id);
  if (found == pending_.end()) return;
  Finish(id, TransactionCallResult(StatusCountOf(found->second->call), reason));
}

}  // namespace garam
