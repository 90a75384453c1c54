#include "broker/asio/shared_port.h"

#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <optional>
#include <utility>

#include "common/logging.h"

namespace garam {
namespace {

constexpr Duration kWarnAgainAfter = std::chrono::seconds(10);

// Returns nothing if the connection has closed.
std::optional<std::string> PeekFirstBytes(TcpSocket& socket) {
  std::array<char, 4> bytes{};
  const ssize_t count =
      recv(socket.native_handle(), bytes.data(), bytes.size(), MSG_PEEK | MSG_DONTWAIT);
  if (count == 0 || (count < 0 && errno != EAGAIN)) return std::nullopt;
  return std::string(bytes.data(), static_cast<size_t>(std::max<ssize_t>(count, 0)));
}

}  // namespace

SharedPort::SharedPort(ShardLoop& loop, std::string name, RouteFn route, Duration silence_max)
    : loop_(loop),
      name_(std::move(name)),
      route_(std::move(route)),
      silence_max_(silence_max),
      listener_(loop, name_, [this](TcpSocket& socket) {
        Add(std::move(socket));
        return TcpListener::Delay{};
      }) {}

SharedPort::~SharedPort() { Close(); }

void SharedPort::Close() {
  if (port() == 0 || std::exchange(closed_, true)) return;
  listener_.Close();
  loop_.RunAndWait([this] {
    lifetime_.End();
    for (const auto& [number, waiting] : waiting_) loop_.Cancel(waiting.timer);
    waiting_.clear();
  });
}

void SharedPort::Add(TcpSocket socket) {
  if (waiting_.size() >= kWaitingMax) Offer(waiting_.begin()->first, /*last=*/true);
  const uint64_t number = next_number_++;
  Waiting& waiting = waiting_.emplace(number, Waiting{std::move(socket)}).first->second;
  OfferAfter(number, silence_max_);
  waiting.socket.async_wait(TcpSocket::wait_read,
                            lifetime_.Guard([this, number](const boost::system::error_code& error) {
                              if (!error) Offer(number, /*last=*/false);
                            }));
}

void SharedPort::OfferAfter(uint64_t number, Duration delay) {
  waiting_.at(number).timer = loop_.PostAt(MonoTime::clock::now() + delay,
                                           [this, number] { Offer(number, /*last=*/false); });
}

void SharedPort::Offer(uint64_t number, bool last) {
  const auto found = waiting_.find(number);
  if (found == waiting_.end()) return;
  Waiting& waiting = found->second;
  loop_.Cancel(std::exchange(waiting.timer, kNoTimer));
  boost::system::error_code ignored;
  waiting.socket.cancel(ignored);
  const std::optional<std::string> first_bytes = PeekFirstBytes(waiting.socket);
  const TcpListener::Delay delay =
      first_bytes ? route_(*first_bytes, waiting.socket) : TcpListener::Delay{};
  if (const MonoTime now = MonoTime::clock::now(); !delay.reason.empty() && now >= warn_again_) {
    warn_again_ = now + kWarnAgainAfter;
    LogWarn("delaying new connections on {}: {}", name_, delay.reason);
  }
  if (delay.time > Duration::zero() && !last) return OfferAfter(number, delay.time);
  waiting_.erase(found);
}

}  // namespace garam
