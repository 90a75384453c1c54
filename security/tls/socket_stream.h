// A non-blocking socket, with or without TLS, for code that has no event loop of the broker.
//
// Threads:   one.
// Ownership: owns the socket.
// Errors:    as those of Session, and kDeadlineExceeded. The message is empty if the peer has
//            closed a connection without TLS.
#pragma once

#include <netdb.h>
#include <sys/uio.h>

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "common/clock.h"
#include "security/tls/session.h"

namespace garam::tls {

class SocketStream {
 public:
  explicit SocketStream(int descriptor) : descriptor_(descriptor) {}
  ~SocketStream();
  SocketStream(const SocketStream&) = delete;
  SocketStream& operator=(const SocketStream&) = delete;

  // Opens a socket with TCP_NODELAY, and waits until it has connected.
  static absl::StatusOr<std::unique_ptr<SocketStream>> Connect(const addrinfo& to,
                                                               MonoTime deadline);

  int descriptor() const { return descriptor_; }

  // The server's certificate must cover `host`. Call Handshake next, until it returns true.
  void StartTls(std::shared_ptr<const Context> context, std::string host);
  absl::StatusOr<bool> Handshake();

  // These return the number of bytes, or 0 if the call must wait for the socket.
  absl::StatusOr<size_t> Read(std::span<char> space);
  absl::StatusOr<size_t> Write(std::span<iovec> pieces);

  // After a call that must wait: whether the socket must become writable, rather than readable.
  bool waits_to_write() const { return waits_to_write_; }
  // Whether Read can make progress although the socket is not readable.
  bool has_buffered_input() const { return session_ != nullptr && session_->has_buffered_input(); }

  // These block the thread until they succeed or fail.
  absl::Status FinishHandshake(MonoTime deadline);
  absl::StatusOr<size_t> ReadSome(std::span<char> space, MonoTime deadline);
  absl::Status WriteAll(std::string_view bytes, MonoTime deadline);

 private:
  absl::StatusOr<size_t> AfterTlsCall(absl::StatusOr<size_t> result);
  absl::Status AwaitSocket(MonoTime deadline) const;

  const int descriptor_;
  std::unique_ptr<Session> session_;
  bool waits_to_write_ = false;
};

}  // namespace garam::tls
