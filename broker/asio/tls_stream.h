// A TLS connection as a ByteStream, for a server or a client (docs/design/security.md#tls).
//
// The first WaitToRead or WaitToWrite starts the handshake. Each of its steps runs on the pool when
// the socket is ready. The waits complete when the handshake has ended, even if no data follows.
// Until then, Read and Write return 0. After a failed handshake they return its error. The
// handshake has no deadline: the owner destroys a stream that takes too long.
//
// After a short Write, the next Write must begin with the bytes that were not written.
//
// Threads:   `loop`, to which the socket belongs.
// Ownership: `pool` and `loop` outlive the stream. The stream may be destroyed at any time, also
//            while a step runs on the pool. A destroyed stream calls no waiter.
// Errors:    as those of tls::Session.
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <memory>
#include <optional>
#include <string>

#include "broker/asio/asio_executor.h"
#include "broker/asio/byte_stream.h"
#include "broker/asio/tcp_stream.h"
#include "common/executor.h"
#include "common/lifetime.h"
#include "security/tls/certificate.h"
#include "security/tls/context.h"
#include "security/tls/session.h"

namespace garam {

class TlsStream final : public ByteStream {
 public:
  // `socket` must be connected. The context determines the role. A client checks that the server's
  // certificate covers `server_name`. A negative `send_buffer_bytes` keeps the system default.
  TlsStream(TcpSocket socket, std::shared_ptr<const tls::Context> context, BlockingPool& pool,
            ShardLoop& loop, std::string server_name = {}, int send_buffer_bytes = -1);
  ~TlsStream() override;

  absl::StatusOr<size_t> Read(std::span<iovec> space) override;
  absl::StatusOr<size_t> Write(std::span<iovec> pieces) override;
  void WaitToRead(std::shared_ptr<Waiter> waiter) override;
  void WaitToWrite(std::shared_ptr<Waiter> waiter) override;
  bool PeerHasClosed() override { return tcp_.PeerHasClosed(); }

  // Stays false if the handshake fails.
  bool established() const override { return phase_ == Phase::kEstablished; }
  std::optional<std::string> PeerSubject() const override;
  // See tls::Session. Until the stream is established, these are empty.
  std::optional<tls::Certificate> PeerCertificate() const;
  std::string ChannelBinding() const;

 private:
  enum class Phase { kNew, kHandshake, kEstablished, kFailed };
  using Notification = void (Waiter::*)();
  class SharedSession;

  void WaitForHandshake(std::shared_ptr<Waiter> waiter, Notification notification);
  void CompleteWaitIfBuffered();
  void AwaitFirstRecord(int awaited_bytes);
  void StepWhenReady(tls::Session::Wait wait);
  void SubmitStep();
  void OnStep(const absl::StatusOr<tls::Session::Wait>& result);

  TcpStream tcp_;
  BlockingPool& pool_;
  ShardLoop& loop_;
  const tls::Role role_;
  const std::shared_ptr<SharedSession> shared_;
  // Never expires. It holds the waiters, and is cancelled when the handshake ends.
  boost::asio::steady_timer handshake_end_;
  Phase phase_ = Phase::kNew;
  absl::Status failure_;
  bool waits_for_input_ = false;  // A WaitToRead is pending on the socket.
  Lifetime lifetime_;
};

}  // namespace garam
