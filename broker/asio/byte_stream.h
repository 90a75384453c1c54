// A non-blocking, bidirectional byte stream. When a read or a write makes no progress, the caller
// waits with WaitToRead or WaitToWrite.
//
// Threads:   one event loop.
// Ownership: destroying a stream closes it. A wait that has already completed may still call its
//            waiter afterwards.
// Errors:    kUnavailable with the reason, once the connection has ended; kUnauthenticated if its
//            TLS handshake has failed.
#pragma once

#include <sys/uio.h>

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "absl/status/statusor.h"
#include "common/clock.h"

namespace garam {

class ByteStream {
 public:
  // Receives the completion of a wait. An interface instead of a closure avoids an allocation.
  class Waiter {
   public:
    virtual void OnReadable() = 0;
    virtual void OnWritable() = 0;

   protected:
    ~Waiter() = default;
  };

  virtual ~ByteStream() = default;

  // Fills `space` in order. A short read means that no more bytes have arrived.
  virtual absl::StatusOr<size_t> Read(std::span<iovec> space) = 0;
  // Writes as many bytes as fit in the send buffer. Returns 0 if it is full.
  virtual absl::StatusOr<size_t> Write(std::span<iovec> pieces) = 0;

  // Calls `waiter` once, asynchronously, when a read or a write may make progress. At most one wait
  // of each kind may be pending.
  virtual void WaitToRead(std::shared_ptr<Waiter> waiter) = 0;
  virtual void WaitToWrite(std::shared_ptr<Waiter> waiter) = 0;

  // Whether the peer has closed its end. Makes a system call.
  virtual bool PeerHasClosed() = 0;

  // The non-blocking socket, if bytes that are written to it directly are part of this stream.
  // Once it has returned one, this and Write may be called by another thread, one call at a time.
  virtual std::optional<int> plain_socket() { return std::nullopt; }

  // The shortest that the kernel has measured, if it is known. Makes a system call.
  virtual std::optional<Micros> MinRoundTrip() { return std::nullopt; }

  // False while a TLS handshake is in progress. A pending wait completes when the handshake ends.
  virtual bool established() const { return true; }
  // Once established: the subject of the peer's verified certificate, if it has sent one.
  virtual std::optional<std::string> PeerSubject() const { return std::nullopt; }
};

}  // namespace garam
