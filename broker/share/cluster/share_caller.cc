#include "broker/share/cluster/share_caller.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "broker/share/cluster/share_call_codec.h"
#include "common/status.h"

namespace garam {
namespace {

constexpr Duration kShareCallTimeout = Millis(2000);
// For calls to this broker, which cannot be lost, and for dead letters, which a retry duplicates.
constexpr Duration kLongShareCallTimeout = Millis(6000);
constexpr Duration kOverdueCheckInterval = Millis(25);

// Only a message with a single call is larger.
constexpr size_t kShareMessageBytesMax = 1 << 20;
constexpr size_t kShareCallOverheadBytes = 256;

size_t LetterBytesOf(const ShareCall& call) {
  const auto* const append = std::get_if<AppendLettersCall>(&call.body);
  return append == nullptr ? 0 : append->batch.size();
}

size_t BytesWithoutLetters(const ShareCall& call) {
  size_t bytes = kShareCallOverheadBytes;
  if (const auto* const store = std::get_if<StoreStateCall>(&call.body)) {
    bytes += store->key.group.size() + store->state.ranges.size() * sizeof(DeliveryRange);
  } else if (const auto* const load = std::get_if<LoadStateCall>(&call.body)) {
    bytes += load->key.group.size();
  } else if (const auto* const resume = std::get_if<ResumeLettersCall>(&call.body)) {
    bytes += resume->group.size();
  } else if (const auto* const check = std::get_if<CheckOwnerCall>(&call.body)) {
    bytes += check->group.size();
  }
  return bytes;
}

bool WaitsForCommit(const ShareCall& call) {
  return !std::holds_alternative<ResumeLettersCall>(call.body) &&
         !std::holds_alternative<FindEndCall>(call.body) &&
         !std::holds_alternative<CheckOwnerCall>(call.body);
}

absl::Status ShareCallerStopped() {
  return MakeError(Errc::kShuttingDown, "the broker is stopping");
}

absl::Status NoShareResponse(NodeId node, absl::string_view reason) {
  return MakeError(Errc::kTimedOut,
                   absl::StrCat("broker ", node.value(), " did not respond: ", reason));
}

}  // namespace

ShareCaller::ShareCaller(Env env)
    : env_(std::move(env)),
      next_number_(env_.first_number),
      overdue_check_(env_.executor, [this] { FailOverdue(); }) {}

void ShareCaller::Call(ShareCall call, ShareCallDone done) {
  if (lifetime_.ended()) return FailLater(std::move(done), ShareCallerStopped());
  absl::StatusOr<NodeId> leader = LeaderOf(call.destination);
  if (!leader.ok() && std::holds_alternative<FindEndCall>(call.body)) {
    if (const NodeId node = env_.serving_broker_of(call.destination); node != kNoNode)
      leader = node;
  }
  if (!leader.ok()) return FailLater(std::move(done), leader.status());
  MemoryBudget::Charge charge;
  if (!env_.memory->TryCharge(BytesWithoutLetters(call), charge)) {
    return FailLater(std::move(done),
                     MakeError(Errc::kThrottled, "too many calls for share groups are in flight"));
  }
  if (queued_.empty()) env_.executor.Post(lifetime_.Guard([this] { SendQueued(); }));
  std::vector<QueuedMessage>& messages =
      queued_[{*leader, WaitsForCommit(call) ? std::optional(call.destination) : std::nullopt}];
  const size_t bytes = charge.bytes() + LetterBytesOf(call);
  if (messages.empty() || messages.back().calls.size() == kShareCallsPerMessageMax ||
      messages.back().bytes + bytes > kShareMessageBytesMax) {
    messages.emplace_back();
  }
  QueuedMessage& message = messages.back();
  message.bytes += bytes;
  message.charges.push_back(std::move(charge));
  message.calls.push_back(std::move(call));
  message.completions.push_back(std::move(done));
}

absl::StatusOr<NodeId> ShareCaller::LeaderOf(RaftGroupId destination) const {
  const NodeId leader = env_.leader_of(destination);
  if (leader != kNoNode) return leader;
  return MakeError(Errc::kLeaderNotReady,
                   "the partition has no leader; check that its brokers are running");
}

void ShareCaller::Stop() {
  lifetime_.End();
  overdue_check_.Cancel();
  for (auto& [lane, messages] : std::exchange(queued_, {})) {
    for (QueuedMessage& message : messages) {
      for (ShareCallDone& done : message.completions) std::move(done)(ShareCallerStopped());
    }
  }
  while (!sent_.empty()) Finish(sent_.begin()->first, ShareCallerStopped());
}

void ShareCaller::FailLater(ShareCallDone done, absl::Status reason) {
  env_.executor.Post([done = std::move(done), reason = std::move(reason)]() mutable {
    std::move(done)(std::move(reason));
  });
}

void ShareCaller::SendQueued() {
  for (auto& [lane, messages] : std::exchange(queued_, {})) {
    for (QueuedMessage& message : messages) Send(lane, std::move(message));
  }
  overdue_check_.ArmNoLaterThan(env_.clock.Mono() + kOverdueCheckInterval);
}

void ShareCaller::Send(const Lane& lane, QueuedMessage message) {
  const NodeId node = lane.first;
  const bool has_letters = LetterBytesOf(message.calls.front()) > 0;
  const Duration timeout =
      node == env_.self || has_letters ? kLongShareCallTimeout : kShareCallTimeout;
  const uint64_t number = next_number_++;
  sent_.emplace(number, SentMessage{lane, env_.clock.Mono() + timeout, std::move(message.charges),
                                    std::move(message.completions)});
  if (node != env_.self) {
    const ShareMessage request{false, static_cast<uint32_t>(env_.shard), number,
                               EncodeShareCalls(message.calls)};
    if (env_.streams.SendShare(node, env_.shard, request)) return;
    return Finish(number,
                  NoShareResponse(node, "it is not connected, or its connection is congested"));
  }
  auto finish =
      lifetime_.Guard([this, number](Results results) { Finish(number, std::move(results)); });
  env_.serve(std::move(message.calls),
             [&executor = env_.executor, finish = std::move(finish)](Results results) mutable {
               executor.Post([finish = std::move(finish), results = std::move(results)]() mutable {
                 finish(std::move(results));
               });
             });
}

void ShareCaller::OnResponse(NodeId from, const ShareMessage& response) {
  const auto sent = sent_.find(response.number);
  if (sent == sent_.end() || sent->second.lane.first != from) return;
  Finish(response.number, DecodeShareResults(response.body));
}

void ShareCaller::Finish(uint64_t number, Results results) {
  auto message = sent_.extract(number);
  if (message.empty()) return;  // FailOverdue has ended it.
  std::vector<ShareCallDone>& completions = message.mapped().completions;
  if (results.ok() && results->size() != completions.size()) {
    results = NoShareResponse(message.mapped().lane.first, "the number of results is wrong");
  }
  for (size_t i = 0; i < completions.size(); ++i) {
    std::move(completions[i])(results.ok() ? std::move((*results)[i]) : results.status());
  }
}

// A broker that hangs keeps its connections open, so only its successor's election or the deadline
// ends the calls to it.
void ShareCaller::FailOverdue() {
  const MonoTime now = env_.clock.Mono();
  std::vector<std::pair<uint64_t, absl::Status>> overdue;
  for (const auto& [number, message] : sent_) {
    const auto& [node, partition] = message.lane;
    if (now >= message.deadline) {
      overdue.emplace_back(number, NoShareResponse(node, "the call timed out"));
    } else if (partition && env_.leader_of(*partition) != node) {
      overdue.emplace_back(number,
                           MakeError(Errc::kNotLeader, "the partition's leader has changed"));
    }
  }
  for (auto& [number, reason] : overdue) Finish(number, std::move(reason));
  if (!sent_.empty()) overdue_check_.ArmNoLaterThan(now + kOverdueCheckInterval);
}

}  // namespace garam
