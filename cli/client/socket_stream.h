// A non-blocking socket, with or without TLS.
//
// Threads:   one.
// Ownership: owns the socket.
// Errors:    KafkaError with kNetworkException once the connection has ended, or TlsError.
#pragma once

#include <sys/uio.h>

#include <cstddef>
#include <memory>
#include <span>
#include <string>

#include "absl/status/statusor.h"
#include "common/tls/session.h"

namespace garam::client {

class SocketStream {
 public:
  explicit SocketStream(int descriptor) : descriptor_(descriptor) {}
  ~SocketStream();
  SocketStream(const SocketStream&) = delete;
  SocketStream& operator=(const SocketStream&) = delete;

  int descriptor() const { return descriptor_; }

  // The server's certificate must cover `host`. Call Handshake next, until it returns true.
  void StartTls(std::shared_ptr<const tls::Context> context, std::string host);
  absl::StatusOr<bool> Handshake();

  // These return the number of bytes, or 0 if the call must wait for the socket.
  absl::StatusOr<size_t> Read(std::span<char> space);
  absl::StatusOr<size_t> Write(std::span<iovec> pieces);

  // After a call that must wait: whether the socket must become writable, rather than readable.
  bool waits_to_write() const { return waits_to_write_; }
  // Whether Read can make progress although the socket is not readable.
  bool has_buffered_input() const { return session_ != nullptr && session_->has_buffered_input(); }

 private:
  absl::StatusOr<size_t> AfterTlsCall(absl::StatusOr<size_t> result);

  const int descriptor_;
  std::unique_ptr<tls::Session> session_;
  bool waits_to_write_ = false;
};

}  // namespace garam::client
