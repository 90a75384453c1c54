#include "broker/peers/auth/stream_pump.h"

#include <span>
#include <utility>

#include "common/status.h"

namespace garam {

StreamPump::StreamPump(std::unique_ptr<ByteStream> first, std::unique_ptr<ByteStream> second)
    : first_(std::move(first)),
      second_(std::move(second)),
      forward_(*this, *first_, *second_),
      backward_(*this, *second_, *first_) {}

void StreamPump::Start() {
  forward_.WaitToRead();
  backward_.WaitToRead();
}

void StreamPump::Close() {
  const std::shared_ptr<StreamPump> self = shared_from_this();  // The streams may hold the waits.
  open_.reset();
  first_.reset();
  second_.reset();
}

void StreamPump::Direction::Advance() {
  if (pump_.open_ == nullptr) return;
  if (!Copy().ok()) return pump_.Close();
  if (begin_ == end_) return WaitToRead();
  to_.WaitToWrite(Shared());
}

absl::Status StreamPump::Direction::Copy() {
  if (begin_ == end_) {
    iovec space{buffer_.data(), buffer_.size()};
    ASSIGN_OR_RETURN(end_, from_.Read(std::span(&space, 1)));
    begin_ = 0;
    if (end_ == 0) return absl::OkStatus();
  }
  iovec piece{buffer_.data() + begin_, end_ - begin_};
  ASSIGN_OR_RETURN(const size_t written, to_.Write(std::span(&piece, 1)));
  begin_ += written;
  return absl::OkStatus();
}

}  // namespace garam
