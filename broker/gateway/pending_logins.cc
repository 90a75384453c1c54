#include "broker/gateway/pending_logins.h"

#include <algorithm>
#include <utility>

namespace garam {
namespace {

// Thousands of deadlines may pass at once, and other clients must not wait for all the closing.
constexpr int kClosesPerTask = 64;

}  // namespace

PendingLogins::PendingLogins(std::shared_ptr<ShardServices> services, Limits limits)
    : services_(std::move(services)),
      limits_(limits),
      deadline_(services_->executor(), [this] { CloseOverdue(); }) {}

void PendingLogins::Add(ClientConnection client, const ListenerSecurity& listener, Done done) {
  if (full()) pending_.at(pending_.NextToDisplace()).connection->Fail(kDisplaced);
  const uint64_t number = pending_.NextNumber();
  const std::string address = client.address;
  LoginConnection::Events events{
      .on_memory = [this, number](size_t bytes) { SetBytes(number, bytes); },
      .on_end =
          [this, number, done = std::move(done)](std::optional<ClientConnection> logged_in) {
            Remove(number);
            done(std::move(logged_in));
          }};
  const auto connection =
      std::make_shared<LoginConnection>(services_, listener, std::move(client), std::move(events));
  const Broker& broker = services_->broker;
  const MonoTime deadline = broker.clock().Mono() + broker.config().security.login_timeout;
  pending_.Add(number, Pending{connection, address, deadline});
  size_ = pending_.size();
  deadline_.ArmNoLaterThan(deadline);
  connection->Start();
}

bool PendingLogins::HasMany(const std::string& address) const {
  constexpr size_t kShares = 16;
  return pending_.CountOf(address) > limits_.connections_max / kShares;
}

void PendingLogins::SetBytes(uint64_t number, size_t bytes) {
  bytes_ -= std::exchange(pending_.at(number).bytes, bytes);
  bytes_ += bytes;
  while (bytes_ > limits_.bytes_max) {
    const auto largest = std::ranges::max_element(
        pending_.all(), {}, [](const auto& entry) { return entry.second.bytes; });
    largest->second.connection->Fail(
        "the memory for logins is full, and this connection held the most");
  }
}

void PendingLogins::Remove(uint64_t number) {
  bytes_ -= pending_.at(number).bytes;
  pending_.Remove(number);
  size_ = pending_.size();
}

void PendingLogins::CloseOverdue() {
  const MonoTime now = services_->broker.clock().Mono();
  for (int i = 0; i < kClosesPerTask && !pending_.all().empty(); ++i) {
    const Pending& oldest = pending_.all().begin()->second;
    if (oldest.deadline > now) break;
    oldest.connection->Fail("it did not complete its login in time (garam.login.timeout.ms)");
  }
  if (pending_.all().empty()) return;
  deadline_.ArmNoLaterThan(std::max(pending_.all().begin()->second.deadline, now + Millis(1)));
}

void PendingLogins::Stop() {
  deadline_.Cancel();
  for (const auto& [number, pending] : pending_.all()) pending.connection->Stop();
  pending_.Clear();
  bytes_ = 0;
  size_ = 0;
}

}  // namespace garam
