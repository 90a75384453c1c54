#include "broker/asio/tls_stream.h"

#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <utility>

#include "common/mutex.h"

namespace garam {
namespace {

// The size of the handshake record that the socket's input begins with, as far as the input shows
// it. The result is 0 for any other input.
int PeekFirstRecordBytes(int socket) {
  constexpr unsigned char kHandshakeType = 22;
  constexpr int kHeaderBytes = 5;
  constexpr int kBodyBytesMax = 16 << 10;
  std::array<unsigned char, kHeaderBytes> header{};
  const ssize_t count = ::recv(socket, header.data(), header.size(), MSG_PEEK | MSG_DONTWAIT);
  const int body_bytes = count == kHeaderBytes ? header[3] << 8 | header[4] : 0;
  return header[0] == kHandshakeType && body_bytes <= kBodyBytesMax ? kHeaderBytes + body_bytes : 0;
}

}  // namespace

using TlsWait = tls::Session::Wait;

// The session, which the stream shares with the handshake step that is on the pool.
class TlsStream::SharedSession {
 public:
  using StepFn = absl::AnyInvocable<void(absl::StatusOr<TlsWait>) &&>;

  SharedSession(std::shared_ptr<const tls::Context> context, int socket, std::string server_name)
      : session_(std::in_place, std::move(context), socket, std::move(server_name)) {}

  // On the loop, once the handshake has ended.
  tls::Session& session() { return *session_; }

  // On the pool. `report` runs under the lock, so the stream and its loop still exist.
  void Step(StepFn report) {
    MutexLock lock(mutex_);
    if (abandoned_) return;
    stepping_ = true;
    lock.Unlock();
    absl::StatusOr<TlsWait> result = session_->Handshake();
    lock.Lock();
    stepping_ = false;
    if (!abandoned_) return std::move(report)(std::move(result));
    session_.reset();
    ::close(adopted_socket_);
  }

  // On the loop. A running step takes the descriptor, whose number must not be reused under it.
  void Abandon(TcpSocket& socket) {
    const MutexLock lock(mutex_);
    abandoned_ = true;
    boost::system::error_code ignored;
    if (stepping_) {
      adopted_socket_ = socket.release(ignored);
    } else {
      session_.reset();
    }
  }

 private:
  std::optional<tls::Session> session_;
  Mutex mutex_;
  bool stepping_ ABSL_GUARDED_BY(mutex_) = false;
  bool abandoned_ ABSL_GUARDED_BY(mutex_) = false;
  int adopted_socket_ ABSL_GUARDED_BY(mutex_) = -1;
};

TlsStream::TlsStream(TcpSocket socket, std::shared_ptr<const tls::Context> context,
                     BlockingPool& pool, ShardLoop& loop, std::string server_name,
                     int send_buffer_bytes)
    : tcp_(std::move(socket), send_buffer_bytes),
      pool_(pool),
      loop_(loop),
      role_(context->role()),
      shared_(std::make_shared<SharedSession>(std::move(context), tcp_.socket().native_handle(),
                                              std::move(server_name))),
      handshake_end_(loop.context(), boost::asio::steady_timer::time_point::max()) {}

TlsStream::~TlsStream() { shared_->Abandon(tcp_.socket()); }

absl::StatusOr<size_t> TlsStream::Read(std::span<iovec> space) {
  if (phase_ == Phase::kFailed) return failure_;
  if (!established()) return size_t{0};
  absl::StatusOr<size_t> result = shared_->session().Read(space);
  CompleteWaitIfBuffered();
  return result;
}

absl::StatusOr<size_t> TlsStream::Write(std::span<iovec> pieces) {
  if (phase_ == Phase::kFailed) return failure_;
  if (!established()) return size_t{0};
  absl::StatusOr<size_t> result = shared_->session().Write(pieces);
  CompleteWaitIfBuffered();
  return result;
}

// The session has taken bytes from the socket, so the socket no longer reports them to a pending
// wait. Cancelling completes the waits of both kinds.
void TlsStream::CompleteWaitIfBuffered() {
  if (!waits_for_input_ || !shared_->session().has_buffered_input()) return;
  waits_for_input_ = false;
  boost::system::error_code ignored;
  tcp_.socket().cancel(ignored);
}

void TlsStream::WaitToRead(std::shared_ptr<Waiter> waiter) {
  if (!established()) return WaitForHandshake(std::move(waiter), &Waiter::OnReadable);
  if (shared_->session().has_buffered_input()) {
    return loop_.Post(lifetime_.Guard([waiter = std::move(waiter)] { waiter->OnReadable(); }));
  }
  waits_for_input_ = true;
  auto notify = [this, waiter = std::move(waiter)](const boost::system::error_code&) {
    waits_for_input_ = false;
    waiter->OnReadable();
  };
  tcp_.socket().async_wait(TcpSocket::wait_read, lifetime_.Guard(std::move(notify)));
}

void TlsStream::WaitToWrite(std::shared_ptr<Waiter> waiter) {
  if (!established()) return WaitForHandshake(std::move(waiter), &Waiter::OnWritable);
  auto notify = [waiter = std::move(waiter)](const boost::system::error_code&) {
    waiter->OnWritable();
  };
  tcp_.socket().async_wait(TcpSocket::wait_write, lifetime_.Guard(std::move(notify)));
}

// A waiter usually owns the stream. The loop therefore holds the waiter, and the stream does not.
void TlsStream::WaitForHandshake(std::shared_ptr<Waiter> waiter, Notification notification) {
  auto notify = lifetime_.Guard(
      [waiter = std::move(waiter), notification](auto&&...) { (waiter.get()->*notification)(); });
  if (phase_ == Phase::kFailed) return loop_.Post(std::move(notify));
  handshake_end_.async_wait(std::move(notify));
  if (std::exchange(phase_, Phase::kHandshake) != Phase::kNew) return;
  role_ == tls::Role::kServer ? AwaitFirstRecord(1) : StepWhenReady(TlsWait::kWritable);
}

// The bytes stay in the kernel until the record is complete, so a client that stalls within it gets
// no step on the pool and no TLS state. `awaited_bytes` is the socket's SO_RCVLOWAT.
void TlsStream::AwaitFirstRecord(int awaited_bytes) {
  auto check = [this, awaited_bytes](const boost::system::error_code&) {
    TcpSocket& socket = tcp_.socket();
    boost::system::error_code ignored;  // After a socket error, the step finds the reason.
    const int bytes = PeekFirstRecordBytes(socket.native_handle());
    const bool waits = bytes > awaited_bytes && std::cmp_less(socket.available(ignored), bytes);
    if (waits || awaited_bytes > 1) {
      socket.set_option(TcpSocket::receive_low_watermark(waits ? bytes : 1), ignored);
    }
    waits ? AwaitFirstRecord(bytes) : SubmitStep();
  };
  tcp_.socket().async_wait(TcpSocket::wait_read, lifetime_.Guard(std::move(check)));
}

// After a socket error, the step finds the reason.
void TlsStream::StepWhenReady(TlsWait wait) {
  tcp_.socket().async_wait(
      wait == TlsWait::kReadable ? TcpSocket::wait_read : TcpSocket::wait_write,
      lifetime_.Guard([this](const boost::system::error_code&) { SubmitStep(); }));
}

void TlsStream::SubmitStep() {
  auto on_step = lifetime_.Guard([this](const absl::StatusOr<TlsWait>& result) { OnStep(result); });
  auto report = [&loop = loop_, on_step](absl::StatusOr<TlsWait> result) {
    loop.Post([then = on_step, result = std::move(result)]() mutable { then(result); });
  };
  pool_.Submit([shared = shared_, report = std::move(report)] { shared->Step(report); });
}

void TlsStream::OnStep(const absl::StatusOr<TlsWait>& result) {
  if (result.ok() && *result != TlsWait::kNone) return StepWhenReady(*result);
  phase_ = result.ok() ? Phase::kEstablished : Phase::kFailed;
  failure_ = result.status();
  handshake_end_.cancel();
}

std::optional<std::string> TlsStream::PeerSubject() const {
  std::optional<tls::Certificate> certificate = PeerCertificate();
  if (!certificate) return std::nullopt;
  return std::move(certificate->subject);
}

std::optional<tls::Certificate> TlsStream::PeerCertificate() const {
  if (!established()) return std::nullopt;
  return shared_->session().PeerCertificate();
}

std::string TlsStream::ChannelBinding() const {
  return established() ? shared_->session().ChannelBinding() : std::string();
}

}  // namespace garam
