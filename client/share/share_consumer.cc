#include "client/share/share_consumer.h"

#include <utility>

#include "client/share/share_consumer_state.h"

namespace garam::client {

ShareConsumer::ShareConsumer(ShareConsumerSettings settings, std::vector<std::string> topics,
                             Network& network, Events events)
    : state_(std::make_shared<ShareConsumerState>(std::move(settings), std::move(topics), network)),
      events_(std::move(events)) {
  const MutexLock lock(state_->mutex);
  state_->Start(RunShareMetadata);
  state_->Start(RunShareHeartbeats);
}

ShareConsumer::~ShareConsumer() { Close(); }

absl::StatusOr<ShareDelivery*> ShareConsumer::Poll(milliseconds timeout) {
  SubmitCurrent();
  ShareConsumerState& state = *state_;
  const Time deadline = Time::clock::now() + timeout;
  const auto has_outcome = [&state]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(state.mutex) {
    return !state.deliveries.empty() || !state.failure.ok() || state.is_woken;
  };
  for (bool is_over = false; !is_over; RunCallbacks()) {
    MutexLock lock(state.mutex);
    const bool is_in_time = state.application_changed.wait_until(
        lock.native(), deadline, [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(state.mutex) {
          return has_outcome() || !state.results.empty() || !state.warnings.empty();
        });
    is_over = !is_in_time || has_outcome();
  }
  const MutexLock lock(state.mutex);
  RETURN_IF_ERROR(state.failure);
  if (std::exchange(state.is_woken, false) || state.deliveries.empty()) return nullptr;
  current_ = std::move(state.deliveries.front());
  state.deliveries.pop_front();
  return &*current_;
}

void ShareConsumer::Wake() {
  const MutexLock lock(state_->mutex);
  state_->is_woken = true;
  state_->application_changed.notify_all();
}

bool ShareConsumer::Close(milliseconds timeout) {
  if (closed_in_time_) return *closed_in_time_;
  MutexLock lock(state_->mutex);
  // In one step with the acknowledgements, so that they do not start another fetch.
  state_->is_closing = true;
  if (current_) state_->Submit(*current_);
  state_->NotifyAll();
  closed_in_time_ = state_->application_changed.wait_for(
      lock.native(), timeout, [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_->mutex) {
        return state_->threads_running == 0;
      });
  std::vector<std::thread> threads = std::move(state_->threads);
  lock.Unlock();
  current_.reset();
  for (std::thread& thread : threads) *closed_in_time_ ? thread.join() : thread.detach();
  RunCallbacks();
  return *closed_in_time_;
}

std::optional<Time> ShareConsumer::first_assigned() const {
  const MutexLock lock(state_->mutex);
  return state_->first_assigned;
}

void ShareConsumer::SubmitCurrent() {
  if (!current_) return;
  MutexLock lock(state_->mutex);
  ShareLeader& leader = state_->Submit(*current_);
  lock.Unlock();  // The leader's thread would otherwise wake up only to wait for the mutex.
  leader.changed.notify_one();
  current_.reset();
}

void ShareConsumer::RunCallbacks() {
  std::vector<AcknowledgeResult> results;
  std::vector<std::string> warnings;
  {
    const MutexLock lock(state_->mutex);
    results.swap(state_->results);
    warnings.swap(state_->warnings);
  }
  for (const std::string& warning : warnings) events_.warn(warning);
  for (const AcknowledgeResult& result : results) events_.acknowledged(result);
}

}  // namespace garam::client
