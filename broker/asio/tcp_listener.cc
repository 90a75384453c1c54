#include "broker/asio/tcp_listener.h"

#include <poll.h>

#include <deque>
#include <optional>
#include <utility>

#include "common/logging.h"

namespace garam {
namespace {

// The delay after accept fails, for example because no file descriptors are left.
constexpr Duration kAcceptRetry = Millis(100);
// The minimum time between two warnings of one socket.
constexpr Duration kAcceptWarningInterval = std::chrono::seconds(10);

}  // namespace

// One listening socket. The pending accept operation shares its ownership.
class TcpListener::Acceptor : public std::enable_shared_from_this<TcpListener::Acceptor> {
 public:
  Acceptor(TcpListener& listener, boost::asio::ip::tcp::acceptor socket)
      : listener_(listener), acceptor_(std::move(socket)) {}

  void Accept() {
    if (!deferred_.empty() && !HasBacklog()) return PostOldestDeferred();
    acceptor_.async_accept(
        listener_.loop_.context(),
        [self = shared_from_this()](const boost::system::error_code& error, TcpSocket socket) {
          if (self->closed_) return;
          if (error) return self->Wait({kAcceptRetry, error.message()});
          if (self->Defer(socket)) return self->Accept();
          self->pending_ = std::move(socket);
          self->Offer();
        });
  }

  void Retry() {
    if (!pending_) return;
    listener_.loop_.Cancel(timer_);
    Offer();
  }

  void Close() {
    closed_ = true;
    listener_.loop_.Cancel(timer_);
    pending_.reset();
    deferred_.clear();
    boost::system::error_code ignored;
    acceptor_.close(ignored);
  }

 private:
  bool HasBacklog() {
    pollfd listening{acceptor_.native_handle(), POLLIN, 0};
    return ::poll(&listening, 1, 0) > 0;
  }

  // Returns whether it has taken the socket.
  bool Defer(TcpSocket& socket) {
    const Deferral& deferral = listener_.deferral_;
    if (!deferral.applies || !deferral.applies(socket)) return false;
    deferred_.push_back(std::move(socket));
    if (deferred_.size() > deferral.connections_max) {
      deferral.on_close(deferred_.front());
      deferred_.pop_front();
    }
    return true;
  }

  void PostOldestDeferred() {
    listener_.loop_.Post([self = shared_from_this()] {
      if (self->closed_) return;
      self->pending_ = std::move(self->deferred_.front());
      self->deferred_.pop_front();
      self->Offer();
    });
  }

  void Offer() {
    if (pending_) {
      const Delay delay = listener_.accept_(*pending_);
      if (delay.time > Duration::zero()) return Wait(delay);
      pending_.reset();
    }
    Accept();
  }

  void Wait(const Delay& delay) {
    const MonoTime now = MonoTime::clock::now();
    if (!delay.reason.empty() && now >= warn_again_) {
      warn_again_ = now + kAcceptWarningInterval;
      LogWarn("delaying new connections on {}: {}", listener_.name_, delay.reason);
    }
    timer_ = listener_.loop_.PostAt(now + delay.time, [this] { Offer(); });
  }

  TcpListener& listener_;
  boost::asio::ip::tcp::acceptor acceptor_;
  std::optional<TcpSocket> pending_;  // Accepted, but not yet taken by the owner.
  std::deque<TcpSocket> deferred_;    // Accepted, but not yet offered.
  TimerId timer_ = kNoTimer;
  MonoTime warn_again_;
  bool closed_ = false;
};

TcpListener::TcpListener(ShardLoop& loop, std::string name, AcceptFn accept)
    : loop_(loop), name_(std::move(name)), accept_(std::move(accept)) {}

TcpListener::~TcpListener() { Close(); }

absl::Status TcpListener::Listen(const ListenOptions& options) {
  absl::StatusOr<Acceptors> sockets = garam::Listen(loop_.context(), options);
  if (!sockets.ok()) return sockets.status();
  port_ = sockets->front().local_endpoint().port();
  for (auto& socket : *sockets) {
    acceptors_.push_back(std::make_shared<Acceptor>(*this, std::move(socket)));
  }
  return absl::OkStatus();
}

void TcpListener::Start() {
  loop_.Post([this] {
    for (const auto& acceptor : acceptors_) acceptor->Accept();
  });
}

void TcpListener::Retry() {
  for (const auto& acceptor : acceptors_) acceptor->Retry();
}

void TcpListener::Close() {
  if (port_ == 0) return;
  loop_.RunAndWait([this] {
    for (const auto& acceptor : acceptors_) acceptor->Close();
    acceptors_.clear();
  });
}

}  // namespace garam
