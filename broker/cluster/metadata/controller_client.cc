#include "broker/cluster/metadata/controller_client.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/status.h"

namespace garam {
namespace {

constexpr Duration kRetryAfter = Millis(30);

// Whoever asks for a deletion has seen the topic: where it is gone at the second try, it was
// deleted.
void TakeAsDone(ControllerReply& reply) {
  if (reply.request != DeleteTopics::kNumber) return;
  for (absl::Status& status : std::get<DeleteTopics::Reply>(reply.result)) {
    if (!status.ok() && ErrcOf(status) == Errc::kUnknownTopicId) status = absl::OkStatus();
  }
}

}  // namespace

void ControllerClient::Stop() {
  lifetime_.End();
  for (auto& [id, pending] : std::exchange(pending_, {})) {
    options_.executor.Cancel(pending.timer);
    std::move(pending.done)(MakeError(Errc::kShuttingDown, "the broker is stopping"));
  }
}

void ControllerClient::Call(const ControllerRequest& request, MonoTime deadline, Done done) {
  if (lifetime_.ended()) {
    std::move(done)(MakeError(Errc::kShuttingDown, "the broker is stopping"));
    return;
  }
  uint64_t id = ++last_id_;
  Pending& pending = pending_[id];
  pending.request = EncodeControllerRequest(request);
  pending.deadline = deadline;
  if (const auto* fence = std::get_if<FenceBrokers>(&request)) pending.successor = fence->successor;
  pending.needs_image = !std::holds_alternative<AllocateProducerIds>(request);
  pending.done = std::move(done);
  Try(id);
}

void ControllerClient::Try(uint64_t id) {
  Pending& pending = pending_.at(id);
  MonoTime now = options_.clock.Mono();
  if (now >= pending.deadline) {
    Finish(id, MakeError(Errc::kTimedOut, "the controller did not respond in time"));
    return;
  }
  NodeId controller = options_.controller();
  if (controller == kNoNode) controller = pending.successor;
  auto answer = lifetime_.Guard(
      [this, id](absl::StatusOr<std::string> bytes) { OnAnswer(id, std::move(bytes)); });
  if (controller == options_.self) {
    options_.handle_here(pending.request, std::move(answer));
  } else if (controller == kNoNode) {
    Retry(id);
  } else {
    control_->CallController(controller, pending.request, pending.deadline - now,
                             std::move(answer));
  }
}

void ControllerClient::Retry(uint64_t id) {
  Pending& pending = pending_.at(id);
  MonoTime at = std::min(options_.clock.Mono() + kRetryAfter, pending.deadline);
  pending.timer = options_.executor.PostAt(at, lifetime_.Guard([this, id] {
    if (pending_.contains(id)) Try(id);
  }));
}

void ControllerClient::OnAnswer(uint64_t id, absl::StatusOr<std::string> bytes) {
  auto found = pending_.find(id);
  if (found == pending_.end()) return;
  absl::StatusOr<ControllerReply> reply =
      bytes.ok() ? DecodeControllerReply(*bytes) : absl::StatusOr<ControllerReply>(bytes.status());
  if (!reply.ok()) {
    // A broker that no longer leads, or is gone, says nothing about the request.
    bool moved = !bytes.ok() || ErrcOf(reply.status()) == Errc::kNoController;
    if (moved) {
      found->second.tried = true;
      Retry(id);
    } else {
      Finish(id, reply.status());
    }
    return;
  }
  Pending& pending = found->second;
  if (pending.tried) TakeAsDone(*reply);
  if (!pending.needs_image) return Finish(id, std::move(reply->result));
  pending.answered = true;
  pending.index = reply->index;
  pending.result = std::move(reply->result);
  AwaitImage(id);
}

// OnApplied is called for commands only. The awaited entry may be another kind, such as the no-op
// of a new controller, so the image is also checked periodically.
void ControllerClient::AwaitImage(uint64_t id) {
  Pending& pending = pending_.at(id);
  if (options_.applied() >= pending.index) return Finish(id, std::move(pending.result));
  const MonoTime now = options_.clock.Mono();
  if (now >= pending.deadline) {
    return Finish(id,
                  MakeError(Errc::kTimedOut, "this broker's metadata is behind the controller's"));
  }
  pending.timer = options_.executor.PostAt(std::min(now + kRetryAfter, pending.deadline),
                                           lifetime_.Guard([this, id] {
                                             if (pending_.contains(id)) AwaitImage(id);
                                           }));
}

void ControllerClient::OnApplied() {
  LogIndex applied = options_.applied();
  std::vector<uint64_t> ready;
  for (const auto& [id, pending] : pending_) {
    if (pending.answered && pending.index <= applied) ready.push_back(id);
  }
  for (uint64_t id : ready) Finish(id, std::move(pending_.at(id).result));
}

void ControllerClient::Finish(uint64_t id, absl::StatusOr<ControllerResult> result) {
  auto found = pending_.find(id);
  if (found == pending_.end()) return;
  Pending pending = std::move(found->second);
  pending_.erase(found);
  options_.executor.Cancel(pending.timer);
  std::move(pending.done)(std::move(result));
}

}  // namespace garam
