#include "broker/gateway/response_queue.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "common/check.h"
#include "common/status.h"

namespace garam {
namespace {

constexpr size_t kPiecesPerSend = 64;

// A corked socket sends only full packets. It works without the option, so errors are ignored.
void SetCorked(int socket, int is_corked) {
  ::setsockopt(socket, IPPROTO_TCP, TCP_CORK, &is_corked, sizeof(is_corked));
}

}  // namespace

size_t ResponseFrame::size() const {
  size_t bytes = 0;
  for (const Bytes& piece : pieces) bytes += piece.size();
  for (const auto& range : ranges) bytes += range->size();
  return bytes;
}

void ResponseQueue::Push(ResponseFrame frame, MemoryBudget::Charge charge, int16_t api_key,
                         MonoTime ready_at) {
  auto next_range = frame.ranges.begin();
  for (Bytes& bytes : frame.pieces) {
    GARAM_CHECK(!bytes.empty() || next_range != frame.ranges.end());
    auto range = bytes.empty() ? std::move(*next_range++) : nullptr;
    const size_t size = range != nullptr ? range->size() : bytes.size();
    GARAM_CHECK(size > 0);
    pieces_.push_back({std::move(bytes), std::move(range), size, ready_at});
    bytes_ += size;
  }
  GARAM_CHECK(!frame.pieces.empty() && next_range == frame.ranges.end());
  ranges_ += frame.ranges.size();
  pieces_.back().charge = std::move(charge);
  pieces_.back().api_key = api_key;
}

absl::StatusOr<ResponseQueue::Stop> ResponseQueue::Send(ByteStream& stream, size_t bytes_max,
                                                        const Clock& clock) {
  // Otherwise the few bytes between two ranges would be a packet of their own.
  const std::optional<int> socket = has_ranges() ? stream.plain_socket() : std::nullopt;
  if (socket) SetCorked(*socket, 1);
  const absl::Cleanup uncork = [socket] {
    if (socket) SetCorked(*socket, 0);
  };
  while (!pieces_.empty()) {
    if (bytes_max == 0) return Stop::kLimit;
    const Piece& first = pieces_.front();
    std::optional<size_t> sent;
    if (first.range == nullptr) {
      ASSIGN_OR_RETURN(sent, SendBytes(stream, bytes_max));
    } else if (clock.Mono() - first.ready_at <= kRangeAgeMax) {
      const size_t count = std::min(first.size - sent_of_first_, bytes_max);
      ASSIGN_OR_RETURN(sent, first.range->TrySend(socket.value(), sent_of_first_, count));
    }
    if (!sent) return Stop::kMustLoad;
    if (*sent == 0) return Stop::kSocketFull;
    DropSent(*sent, clock.Mono());
    bytes_max -= std::min(bytes_max, *sent);
  }
  return Stop::kEmpty;
}

absl::StatusOr<size_t> ResponseQueue::SendBytes(ByteStream& stream, size_t bytes_max) {
  std::array<iovec, kPiecesPerSend> vectors;
  size_t count = 0;
  size_t skipped = sent_of_first_;
  for (const Piece& piece : pieces_) {
    if (count == vectors.size() || piece.range != nullptr || bytes_max == 0) break;
    const size_t size = std::min(piece.size - skipped, bytes_max);
    vectors[count++] = {const_cast<char*>(piece.bytes.data()) + std::exchange(skipped, 0), size};
    bytes_max -= size;
  }
  return stream.Write(std::span(vectors).first(count));
}

void ResponseQueue::DropSent(size_t bytes, MonoTime now) {
  sent_bytes_ += bytes;
  bytes_ -= bytes;
  sent_of_first_ += bytes;
  while (!pieces_.empty() && sent_of_first_ >= pieces_.front().size) {
    const Piece& first = pieces_.front();
    sent_of_first_ -= first.size;
    if (first.api_key >= 0)
      counts_.AddTime(first.api_key, RequestPhase::kSend, now - first.ready_at);
    if (first.range != nullptr) --ranges_;
    pieces_.pop_front();
  }
}

ResponseQueue::Piece& ResponseQueue::FirstRangePiece() {
  GARAM_CHECK(has_ranges());
  return *std::ranges::find_if(pieces_, [](const Piece& piece) { return piece.range != nullptr; });
}

std::shared_ptr<const storage::SegmentRange> ResponseQueue::first_range() {
  return FirstRangePiece().range;
}

void ResponseQueue::ReplaceFirstRange(Bytes loaded) {
  Piece& first = FirstRangePiece();
  GARAM_CHECK(loaded.size() == first.size);
  first.bytes = std::move(loaded);
  first.range = nullptr;
  --ranges_;
}

void ResponseQueue::Clear() {
  pieces_.clear();
  sent_of_first_ = ranges_ = bytes_ = 0;
}

}  // namespace garam
