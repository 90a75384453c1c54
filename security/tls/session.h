// One TLS connection on a non-blocking socket.
//
// Threads:   one at a time. Handshake uses much CPU, so a broker calls it on a pool.
// Ownership: the socket belongs to the caller, and outlives the session.
// Errors:    kUnavailable when the connection has ended. A failed handshake is kUnauthenticated,
//            with the cause and the remedy in one line. In TLSv1.3 a client's handshake ends before
//            the server has checked it, so its first Read or Write can also be kUnauthenticated.
//            A call that has failed keeps failing.
#pragma once

#include <sys/uio.h>

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "absl/status/statusor.h"
#include "security/tls/certificate.h"
#include "security/tls/context.h"

namespace garam::tls {

class Session {
 public:
  // The state of the socket that the last call waits for.
  enum class Wait { kNone, kReadable, kWritable };

  // A client checks that the server's certificate covers `server_name`. A server ignores it.
  // The destructor tells the peer that the session ends, if that does not block.
  Session(std::shared_ptr<const Context> context, int socket, std::string server_name = {});
  ~Session();

  // Call it until it returns kNone.
  absl::StatusOr<Wait> Handshake();

  // These behave as those of ByteStream. After a result of 0, see wait(). After a short Write,
  // the next one must begin with the bytes that were not written, at any address.
  absl::StatusOr<size_t> Read(std::span<iovec> space);
  absl::StatusOr<size_t> Write(std::span<iovec> pieces);
  Wait wait() const;
  // Whether Read can make progress although the socket is not readable.
  bool has_buffered_input() const;

  // After the handshake: the verified certificate of the other side, if it sent one.
  std::optional<Certificate> PeerCertificate() const;
  // After the handshake: a value that only the two ends of this session know (RFC 9266). If
  // the session cannot guarantee that, the value is random, and so matches no other.
  std::string ChannelBinding() const;

 private:
  class State;

  const std::unique_ptr<State> state_;
};

}  // namespace garam::tls
