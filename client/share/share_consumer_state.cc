#include "client/share/share_consumer_state.h"

#include <utility>

#include "common/random.h"

namespace garam::client {
namespace {

constexpr size_t kRememberedWarningsMax = 1000;

std::string NewShareMemberId() {
  SystemRandom random;
  return Uuid::Generate(random).ToString();
}

}  // namespace

ShareConsumerState::ShareConsumerState(ShareConsumerSettings given,
                                       std::vector<std::string> subscribed, Network& used)
    : settings(std::move(given)),
      topics(std::move(subscribed)),
      member(NewShareMemberId()),
      network(used) {}

void ShareConsumerState::Start(std::function<void(ShareConsumerState&)> run) {
  ++threads_running;
  threads.emplace_back([self = shared_from_this(), run = std::move(run)] {
    run(*self);
    const MutexLock lock(self->mutex);
    --self->threads_running;
    self->application_changed.notify_all();
  });
}

void ShareConsumerState::Reroute() {
  if (is_ending()) return;
  std::map<int32_t, ShareRoutes::Partitions> by_leader = routes.ByLeader();
  for (const auto& each : by_leader) {
    const int32_t broker = each.first;
    if (!leaders.try_emplace(broker).second) continue;
    Start([broker](ShareConsumerState& state) { RunShareFetches(state, broker); });
  }
  for (auto& [broker, leader] : leaders) {
    if (leader.partitions == by_leader[broker]) continue;
    leader.partitions = std::move(by_leader[broker]);
    leader.changed.notify_one();
  }
  if (!routes.is_complete()) RequestMetadata();
}

void ShareConsumerState::RequestMetadata() {
  if (!std::exchange(needs_metadata, true)) control_changed.notify_all();
}

ShareLeader& ShareConsumerState::Submit(ShareDelivery& delivery) {
  ShareLeader& leader = leaders.at(delivery.call.broker);
  if (!delivery.acknowledged.empty()) {
    leader.acknowledgements[delivery.id] = std::move(delivery.acknowledged);
  }
  --leader.deliveries;
  return leader;
}

void ShareConsumerState::Warn(std::string_view text) {
  if (warned.size() >= kRememberedWarningsMax) warned.clear();
  if (!warned.emplace(text).second) return;
  warnings.emplace_back(text);
  application_changed.notify_all();
}

void ShareConsumerState::Fail(const absl::Status& status) {
  failure.Update(status);
  NotifyAll();
}

void ShareConsumerState::NotifyAll() {
  application_changed.notify_all();
  control_changed.notify_all();
  for (auto& [broker, leader] : leaders) leader.changed.notify_one();
}

std::unique_ptr<Client> ShareConsumerState::ClientOf(std::vector<Endpoint> brokers,
                                                     milliseconds timeout) {
  ClientSettings one = settings.client;
  one.bootstrap = std::move(brokers);
  // Client gives up when its next pause would reach the API timeout.
  one.request_timeout = one.api_timeout = one.retry_backoff = timeout;
  return std::make_unique<Client>(std::move(one), network, [this](std::string_view text) {
    const MutexLock lock(mutex);
    if (!is_closing) Warn(text);
  });
}

}  // namespace garam::client
