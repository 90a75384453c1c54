// Copies bytes between two streams, in both directions, until either one ends.
//
// Threads:   the streams' loop; the result of lifetime() on any.
// Ownership: shared with its pending waits, so it lives until it is closed.
#pragma once

#include <array>
#include <cstddef>
#include <memory>

#include "absl/status/status.h"
#include "broker/asio/byte_stream.h"

namespace garam {

class StreamPump final : public std::enable_shared_from_this<StreamPump> {
 public:
  StreamPump(std::unique_ptr<ByteStream> first, std::unique_ptr<ByteStream> second);

  void Start();
  // Closes both streams. Idempotent.
  void Close();
  // Expires just before the streams are closed.
  std::weak_ptr<const void> lifetime() const { return open_; }

 private:
  class Direction final : public ByteStream::Waiter {
   public:
    Direction(StreamPump& pump, ByteStream& from, ByteStream& to)
        : pump_(pump), from_(from), to_(to) {}

    void WaitToRead() { from_.WaitToRead(Shared()); }
    void OnReadable() override { Advance(); }
    void OnWritable() override { Advance(); }

   private:
    std::shared_ptr<ByteStream::Waiter> Shared() { return {pump_.shared_from_this(), this}; }
    void Advance();
    absl::Status Copy();

    StreamPump& pump_;
    ByteStream& from_;
    ByteStream& to_;
    std::array<char, size_t{64} << 10> buffer_;
    size_t begin_ = 0;  // The bytes from begin_ to end_ have been read, but not written.
    size_t end_ = 0;
  };

  std::unique_ptr<ByteStream> first_;
  std::unique_ptr<ByteStream> second_;
  std::shared_ptr<const void> open_ = std::make_shared<char>();
  Direction forward_;
  Direction backward_;
};

}  // namespace garam
