#include "broker/transactions/transaction_calls.h"

#include <algorithm>
#include <array>
#include <string>

#include "common/mutation.h"
#include "common/partial_responses.h"
#include "common/status.h"
#include "coordinator/groups/group_partition.h"

namespace garam {
namespace {

constexpr Duration kAgainAfter = Millis(20);
// A call that keeps being refused pauses for this part of its age, up to the maximum.
constexpr int kBackoffPart = 8;
constexpr Duration kBackoffMax = Millis(200);
// A call that is held up for less than this only missed its message's response.
constexpr Duration kSlowAfter = Millis(100);
// A producer that begins its next transaction may be ahead of the last one's markers by that much;
// then it is the client's turn to wait.
constexpr Duration kLastOneEnds = Millis(100);

// Says nothing about the transaction: who answers has changed, or cannot do it just now.
bool Passes(const absl::Status& status) {
  static constexpr std::array kPassing = {
      Errc::kNotLeader,         Errc::kLeaderNotReady,
      Errc::kUnknownTopic,      Errc::kTimedOut,
      Errc::kNotEnoughReplicas, Errc::kNotEnoughReplicasAfterAppend,
      Errc::kStorage,           Errc::kThrottled,
      Errc::kShuttingDown,      Errc::kCoordinatorNotAvailable,
      Errc::kNotCoordinator,    Errc::kCoordinatorLoading};
  return !status.ok() &&
         std::find(kPassing.begin(), kPassing.end(), ErrcOf(status)) != kPassing.end();
}

size_t TextOf(const TransactionCall& call) {
  const auto* const join = std::get_if<TransactionJoin>(&call.what);
  if (join == nullptr) return 0;
  size_t bytes = join->transactional_id.size();
  for (const TopicPartition& partition : join->partitions) bytes += partition.first.size();
  return bytes;
}

size_t CountOf(const TransactionCall& call) {
  const auto* const join = std::get_if<TransactionJoin>(&call.what);
  return join == nullptr ? 1 : join->partitions.size();
}

absl::Status Stopping() { return MakeError(Errc::kShuttingDown, "the broker is stopping"); }

}  // namespace

TransactionCalls::TransactionCalls(Env env, TransactionCallLimits limits)
    : env_(std::move(env)), limits_(limits), again_(env_.executor, [this] {
        for (const uint64_t id : std::exchange(later_, {})) Place(id);
      }) {}

void TransactionCalls::WriteMarkers(const TransactionMarker& marker,
                                    const std::vector<TopicPartition>& partitions,
                                    MonoTime deadline, Done done) {
  const auto answer = std::make_shared<TransactionAnswer>(partitions.size());
  PartialResponses parts(
      [answer, done = std::move(done)]() mutable { std::move(done)(std::move(*answer)); });
  for (size_t i = 0; i < partitions.size(); ++i) {
    Add(partitions[i], {RaftGroupId(0), marker}, deadline,
        parts.Expect([answer, i](const TransactionAnswer& one) { (*answer)[i] = one.front(); }));
  }
  parts.AllRequested();
}

void TransactionCalls::Join(TransactionJoin join, MonoTime deadline, Done done) {
  if (join.partitions.empty()) return std::move(done)({});
  Add({}, {RaftGroupId(0), std::move(join)}, deadline, std::move(done));
}

void TransactionCalls::Stop() {
  alive_.reset();
  again_.Cancel();
  std::vector<uint64_t> ids;
  ids.reserve(waiting_.size());
  for (const auto& [id, waiting] : waiting_) ids.push_back(id);
  std::sort(ids.begin(), ids.end());
  for (const uint64_t id : ids) Fail(id, Stopping());
}

void TransactionCalls::Add(TopicPartition partition, TransactionCall call, MonoTime deadline,
                           Done done) {
  const uint64_t id = ++last_id_;
  waiting_[id] = std::make_unique<Waiting>(
      Waiting{std::move(partition), std::move(call), env_.clock.Mono(), deadline, std::move(done)});
  if (alive_ == nullptr) return Fail(id, Stopping());
  if (waiting_.size() > limits_.waiting_max) {
    return Fail(id, MakeError(Errc::kThrottled, "too many transactions end at once: try again"));
  }
  waiting_[id]->timer =
      env_.executor.PostAt(deadline, [this, weak = std::weak_ptr<bool>(alive_), id] {
        if (weak.expired()) return;
        Fail(id, MakeError(Errc::kTimedOut, "the brokers of a transaction did not answer in time"));
      });
  Place(id);
}

// Nothing while the topic, or the partition, is not there.
std::optional<RaftGroupId> TransactionCalls::Locate(const Waiting& waiting) const {
  const std::shared_ptr<const MetadataImage> image = env_.image();
  const auto* const join = std::get_if<TransactionJoin>(&waiting.call.what);
  const std::shared_ptr<const TopicImage> topic =
      image->FindTopic(join == nullptr ? waiting.partition.first : kTransactionsTopic);
  if (topic == nullptr) return std::nullopt;
  const PartitionImage* const partition =
      topic->Find(join == nullptr ? waiting.partition.second
                                  : GroupPartition(join->transactional_id,
                                                   static_cast<int32_t>(topic->partitions.size())));
  if (partition == nullptr) return std::nullopt;
  return partition->group;
}

void TransactionCalls::Place(uint64_t id) {
  const auto found = waiting_.find(id);
  if (found == waiting_.end()) return;
  Waiting& waiting = *found->second;
  if (env_.clock.Mono() < waiting.not_before) return PlaceLater(id);
  // The metadata from before a restart may give the name to a topic that has been replaced since.
  // Its old partition may still be open here, and would take the marker.
  const bool is_marker = std::holds_alternative<TransactionMarker>(waiting.call.what);
  if (is_marker && !env_.caught_up_once()) return PlaceLater(id);
  const std::optional<RaftGroupId> at = Locate(waiting);
  if (!at) return OnMissing(id, waiting);
  const NodeId leader = env_.leader_of(*at);
  if (leader == kNoNode) return PlaceLater(id);
  waiting.call.at = *at;
  lanes_[{leader, slow_.contains(BlockerOf(waiting.call))}].queue.push_back(id);
  SendSoon();
}

// The partition existed before the call was made. Only an image that is newer than the call proves
// that it has been deleted since; an older one may not have the topic yet.
void TransactionCalls::OnMissing(uint64_t id, const Waiting& waiting) {
  if (id <= caught_up_through_ || (Mutated(Mutation::kUnknownMeansDeleted) &&
                                   env_.clock.Mono() - waiting.since >= Millis(3000))) {
    return Fail(id, std::holds_alternative<TransactionMarker>(waiting.call.what)
                        ? MakeError(Errc::kUnknownTopic, "the partition has been deleted")
                        : MakeError(Errc::kInvalidProducerIdMapping,
                                    "no transactional id has been used in this cluster"));
  }
  PlaceLater(id);
  if (std::exchange(catching_up_, true)) return;
  env_.catch_up(
      [this, weak = std::weak_ptr<bool>(alive_), through = last_id_](const absl::Status& status) {
        if (weak.expired()) return;
        catching_up_ = false;
        if (status.ok()) caught_up_through_ = through;
      });
}

void TransactionCalls::PlaceLater(uint64_t id) {
  later_.push_back(id);
  again_.ArmNoLaterThan(env_.clock.Mono() + kAgainAfter);
}

void TransactionCalls::SendSoon() {
  if (std::exchange(sending_, true)) return;
  env_.executor.Post([this, weak = std::weak_ptr<bool>(alive_)] {
    if (weak.expired()) return;
    sending_ = false;
    for (auto& [to, lane] : lanes_) {
      while (!lane.queue.empty() && lane.under_way < limits_.messages_max) SendTo(to, lane);
    }
  });
}

// Markers and joins never share a message. A join may wait at the coordinator for the response to a
// marker, and that response would wait for the join.
void TransactionCalls::SendTo(LaneId to, Lane& lane) {
  std::vector<uint64_t> other_kind;
  std::vector<uint64_t> ids;
  std::vector<TransactionCall> calls;
  size_t text = 0;
  while (!lane.queue.empty() && calls.size() < limits_.calls_max && text < limits_.text_max) {
    const uint64_t id = lane.queue.front();
    lane.queue.pop_front();
    const auto waiting = waiting_.find(id);
    if (waiting == waiting_.end()) continue;  // Its time was up.
    if (!calls.empty() && calls.front().what.index() != waiting->second->call.what.index()) {
      other_kind.push_back(id);
      continue;
    }
    text += TextOf(waiting->second->call);
    calls.push_back(waiting->second->call);
    ids.push_back(id);
  }
  lane.queue.insert(lane.queue.begin(), other_kind.begin(), other_kind.end());
  if (ids.empty()) return;
  ++lane.under_way;
  TransactionsDone take = [this, weak = std::weak_ptr<bool>(alive_), to,
                           ids = std::move(ids)](absl::StatusOr<TransactionAnswers> answers) {
    if (!weak.expired()) OnAnswers(to, ids, std::move(answers));
  };
  if (to.first == env_.self) {
    env_.serve(std::move(calls), std::move(take));
  } else {
    env_.control.AskTransactions(to.first, std::move(calls), std::move(take));
  }
}

void TransactionCalls::OnAnswers(LaneId from, const std::vector<uint64_t>& ids,
                                 absl::StatusOr<TransactionAnswers> answers) {
  --lanes_.at(from).under_way;
  SendSoon();
  for (size_t i = 0; i < ids.size(); ++i) {
    const auto found = waiting_.find(ids[i]);
    if (found == waiting_.end()) continue;
    TransactionAnswer answer;
    if (answers.ok() && i < answers->size()) answer = std::move((*answers)[i]);
    Waiting& waiting = *found->second;
    const size_t count = CountOf(waiting.call);
    if (answer.size() == 1) answer.resize(count, absl::Status(answer.front()));
    // Who did not answer may be gone: another leads in a moment.
    if (answer.size() != count) {
      PlaceLater(ids[i]);
      continue;
    }
    const MonoTime now = env_.clock.Mono();
    const bool young = now - waiting.since < kSlowAfter;
    if (!young || answer.front().ok()) NoteSpeed(waiting.call, answer.front());
    if (IsFinal(waiting, answer)) {
      Finish(ids[i], std::move(answer));
      continue;
    }
    if (young && !answer.front().ok() && ErrcOf(answer.front()) == Errc::kTimedOut) {
      Place(ids[i]);
      continue;
    }
    const Duration backoff = std::min((now - waiting.since) / kBackoffPart, kBackoffMax);
    if (backoff > kAgainAfter) waiting.not_before = now + backoff;
    PlaceLater(ids[i]);
  }
}

TransactionCalls::Blocker TransactionCalls::BlockerOf(const TransactionCall& call) {
  const auto* const join = std::get_if<TransactionJoin>(&call.what);
  return {call.at, join == nullptr ? -1 : join->producer.id};
}

void TransactionCalls::NoteSpeed(const TransactionCall& call, const absl::Status& status) {
  const bool held_up = !status.ok() && (ErrcOf(status) == Errc::kTimedOut ||
                                        ErrcOf(status) == Errc::kConcurrentTransactions);
  if (!held_up) {
    slow_.erase(BlockerOf(call));
    return;
  }
  // Producers and partitions may disappear while they are slow. The others are noted again.
  if (slow_.size() >= limits_.waiting_max) slow_.clear();
  slow_.insert(BlockerOf(call));
}

bool TransactionCalls::IsFinal(const Waiting& waiting, const TransactionAnswer& answer) const {
  const auto* const join = std::get_if<TransactionJoin>(&waiting.call.what);
  const bool patient =
      join != nullptr && !join->verify_only && env_.clock.Mono() - waiting.since < kLastOneEnds;
  return std::none_of(answer.begin(), answer.end(), [&](const absl::Status& status) {
    return Passes(status) ||
           (patient && !status.ok() && ErrcOf(status) == Errc::kConcurrentTransactions);
  });
}

void TransactionCalls::Finish(uint64_t id, TransactionAnswer answer) {
  const auto found = waiting_.find(id);
  if (found == waiting_.end()) return;
  const std::unique_ptr<Waiting> waiting = std::move(found->second);
  waiting_.erase(found);
  env_.executor.Cancel(waiting->timer);
  std::move(waiting->done)(std::move(answer));
}

void TransactionCalls::Fail(uint64_t id, const absl::Status& reason) {
  const auto found = waiting_.find(id);
  if (found == waiting_.end()) return;
  Finish(id, TransactionAnswer(CountOf(found->second->call), reason));
}

}  // namespace garam
