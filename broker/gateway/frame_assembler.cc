#include "broker/gateway/frame_assembler.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/endian.h"
#include "common/status.h"

namespace garam {
namespace {

constexpr size_t kLengthBytes = 4;
// Less of a frame waits for the next recv, which brings more of it.
constexpr size_t kBeginBytes = 4096;
// A buffer is at most so many times what has arrived. Each step copies what is there.
constexpr size_t kGrowth = 4;

// Takes up to `bytes` off the front.
std::string_view TakeFront(std::string_view& from, size_t bytes) {
  const std::string_view front = from.substr(0, bytes);
  from.remove_prefix(front.size());
  return front;
}

MutableBuffer BufferWith(std::string_view first, std::string_view second, size_t capacity) {
  MutableBuffer buffer(capacity);
  std::copy(second.begin(), second.end(), std::copy(first.begin(), first.end(), buffer.data()));
  return buffer;
}

}  // namespace

absl::Status CheckFrameLength(int32_t length, size_t bytes_max, const char* key) {
  if (length > 0 && static_cast<size_t>(length) <= bytes_max) return absl::OkStatus();
  constexpr int32_t kTlsHandshakeRecord = 0x1603;
  if (length >> 16 == kTlsHandshakeRecord) {
    return InvalidRequest(
        "the client began a TLS handshake, but this listener does not use TLS; connect to a "
        "listener that does, or correct the client's security.protocol");
  }
  return InvalidRequest(absl::StrCat("a request of ", length, " bytes; 1 to ", bytes_max,
                                     " are accepted (", key, ")"));
}

absl::Status FrameAssembler::CheckLength(int32_t length) const {
  return CheckFrameLength(length, frame_bytes_max_, "socket.request.max.bytes");
}

void FrameAssembler::Begin(std::string_view first, std::string_view second, size_t length) {
  frame_bytes_ = length;
  filled_ = first.size() + second.size();
  size_t capacity = std::min(length, kGrowth * filled_);
  if (!incoming_.Grow(capacity, share_)) {
    capacity = filled_;
    incoming_.GrowAnyway(capacity, share_);  // It is here.
  }
  partial_ = BufferWith(first, second, capacity);
  if (filled_ == capacity) Grow();
}

absl::Status FrameAssembler::ContinueTail(std::string_view& more, std::deque<Frame>& frames) {
  if (tail_.size() < kLengthBytes) tail_ += TakeFront(more, kLengthBytes - tail_.size());
  if (tail_.size() < kLengthBytes) return absl::OkStatus();
  const auto declared = LoadBigEndian<int32_t>(tail_.data());
  RETURN_IF_ERROR(CheckLength(declared));
  const auto length = static_cast<size_t>(declared);
  const std::string_view first = std::string_view(tail_).substr(kLengthBytes);
  const std::string_view second = TakeFront(more, length - first.size());
  const size_t arrived = first.size() + second.size();
  if (arrived < std::min(length, kBeginBytes)) {
    tail_ += second;
    return absl::OkStatus();
  }
  if (arrived < length) {
    Begin(first, second, length);
  } else {
    frames.push_back(Frame{BufferWith(first, second, length).View(0, length),
                           whole_.ChargeAnyway(kLengthBytes + length)});
  }
  std::string().swap(tail_);  // An idle connection keeps no memory.
  return absl::OkStatus();
}

void FrameAssembler::Grow() {
  const size_t more = std::min(frame_bytes_, kGrowth * filled_) - partial_.capacity();
  if (incoming_.Grow(more, share_))
    Enlarge(more);
  else
    wanted_bytes_ = more;
}

void FrameAssembler::Enlarge(size_t bytes) {
  MutableBuffer larger(partial_.capacity() + bytes);
  std::memcpy(larger.data(), partial_.data(), filled_);
  partial_ = std::move(larger);
}

void FrameAssembler::Grant(IncomingMemory::Share share) {
  share_.Join(std::move(share));
  Enlarge(std::exchange(wanted_bytes_, 0));
}

void FrameAssembler::Finish(std::deque<Frame>& frames) {
  frames.push_back(Frame{partial_.View(0, filled_), whole_.ChargeAnyway(filled_)});
  frame_bytes_ = filled_ = 0;
  partial_ = MutableBuffer();
  share_ = IncomingMemory::Share();
}

absl::Status FrameAssembler::Received(size_t direct_bytes, std::string_view more,
                                      std::deque<Frame>& frames) {
  if (under_way()) {
    filled_ += direct_bytes;
    if (filled_ < frame_bytes_) {
      if (filled_ == partial_.capacity()) Grow();
      return absl::OkStatus();
    }
    Finish(frames);
  }
  if (!tail_.empty()) RETURN_IF_ERROR(ContinueTail(more, frames));
  if (more.empty()) return absl::OkStatus();
  size_t whole = 0;  // How far whole frames reach.
  int32_t length = 0;
  while (more.size() - whole >= kLengthBytes) {
    length = LoadBigEndian<int32_t>(more.data() + whole);
    RETURN_IF_ERROR(CheckLength(length));
    if (more.size() - whole - kLengthBytes < static_cast<size_t>(length)) break;
    whole += kLengthBytes + static_cast<size_t>(length);
  }
  const Bytes run = whole > 0 ? Bytes::Copy(more.substr(0, whole)) : Bytes();
  for (size_t at = 0; at < whole;) {
    const auto size = static_cast<size_t>(LoadBigEndian<int32_t>(run.data() + at));
    frames.push_back(
        Frame{run.Slice(at + kLengthBytes, size), whole_.ChargeAnyway(kLengthBytes + size)});
    at += kLengthBytes + size;
  }
  const std::string_view rest = more.substr(whole);
  if (rest.size() < kLengthBytes + kBeginBytes)
    tail_ = rest;
  else
    Begin(rest.substr(kLengthBytes), {}, static_cast<size_t>(length));
  return absl::OkStatus();
}

}  // namespace garam
