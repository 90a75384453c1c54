#include "broker/peers/streams/stream_connection.h"

#include <array>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/status.h"

namespace garam {
namespace {

// Pieces in one write: enough for a turn under load, and the array stays on the stack.
constexpr size_t kPiecesMax = 256;

absl::Status SocketError(std::string_view doing, const absl::Status& reason) {
  return absl::UnavailableError(
      absl::StrCat(absl::string_view(doing.data(), doing.size()), ": ", reason.message()));
}

}  // namespace

StreamConnection::StreamConnection(ShardLoop& loop, std::unique_ptr<ByteStream> stream,
                                   Limits limits, Handlers handlers)
    : loop_(loop),
      stream_(std::move(stream)),
      limits_(limits),
      handlers_(std::move(handlers)),
      received_(limits.frame_bytes_max) {}

StreamConnection::~StreamConnection() = default;

void StreamConnection::Start() { stream_->WaitToRead(shared_from_this()); }

void StreamConnection::OnReadable() {
  if (closed_) return;
  const FrameBuffer::Space space = received_.Prepare();
  iovec piece{space.data, space.size};
  const absl::StatusOr<size_t> count = stream_->Read(std::span(&piece, 1));
  if (!count.ok()) return Fail(SocketError("reading", count.status()));
  if (*count > 0) received_.Commit(*count);
  if (absl::Status status = Deliver(); !status.ok()) return Fail(status);
  if (!closed_) stream_->WaitToRead(shared_from_this());
}

absl::Status StreamConnection::Deliver() {
  std::vector<GroupMessage> messages;
  absl::Status status;
  while (!closed_ && status.ok()) {
    const auto frame = received_.Next();
    if (frame.ok() && !frame->has_value()) break;
    status = frame.ok() ? TakeFrame(**frame, messages) : frame.status();
  }
  // What came whole before a broken frame counts: it arrived in order.
  if (!messages.empty() && !closed_) handlers_.on_messages(std::move(messages));
  return status;
}

absl::Status StreamConnection::TakeFrame(std::string_view frame,
                                         std::vector<GroupMessage>& messages) {
  const FrameKind kind = FrameKindOf(frame);
  if (kind == FrameKind::kMessage) {
    const auto keep = [this](std::string_view part) { return received_.Keep(part); };
    ASSIGN_OR_RETURN(GroupMessage message, DecodeMessage(frame, keep));
    messages.push_back(std::move(message));
  } else if (kind == FrameKind::kShare) {
    ASSIGN_OR_RETURN(ShareMessage message, DecodeShareMessage(frame));
    if (handlers_.on_share != nullptr) handlers_.on_share(std::move(message));
  } else {
    ASSIGN_OR_RETURN(const StreamHello hello, DecodeHello(frame));
    if (auto on_hello = std::exchange(handlers_.on_hello, nullptr)) on_hello(hello);
  }
  return absl::OkStatus();
}

void StreamConnection::QueueHello(const StreamHello& hello) {
  if (closed_) return;
  head_.clear();
  EncodeHello(hello, head_);
  queue_.Copy(head_);
  FlushSoon();
}

bool StreamConnection::Queue(const GroupMessage& message) {
  if (closed_ || queue_.bytes() >= limits_.queue_bytes_max) return false;
  head_.clear();
  EncodeMessageHead(message, protocol_, head_);
  queue_.Copy(head_);
  ForEachEntry(message, [this](const LogEntry& entry) { queue_.Share(entry.bytes); });
  FlushSoon();
  return true;
}

bool StreamConnection::Queue(const ShareMessage& message) {
  if (closed_ || queue_.bytes() >= limits_.queue_bytes_max) return false;
  std::string frame;
  EncodeShareMessage(message, protocol_, frame);
  if (frame.size() > limits_.frame_bytes_max) return false;
  queue_.Share(Bytes::Take(std::move(frame)));
  FlushSoon();
  return true;
}

void StreamConnection::FlushSoon() {
  if (flush_posted_ || waiting_for_room_) return;
  flush_posted_ = true;
  loop_.Post([self = shared_from_this()] {
    self->flush_posted_ = false;
    self->Flush();
  });
}

void StreamConnection::Flush() {
  std::array<iovec, kPiecesMax> pieces;
  while (!closed_ && !queue_.empty()) {
    const size_t count = queue_.Gather(pieces.data(), pieces.size());
    const absl::StatusOr<size_t> sent = stream_->Write(std::span(pieces.data(), count));
    if (!sent.ok()) return Fail(SocketError("writing", sent.status()));
    if (*sent == 0) {
      waiting_for_room_ = true;
      return stream_->WaitToWrite(shared_from_this());
    }
    queue_.Consume(*sent);
  }
}

void StreamConnection::OnWritable() {
  waiting_for_room_ = false;
  Flush();
}

void StreamConnection::Fail(const absl::Status& why) {
  if (closed_) return;
  auto on_closed = std::move(handlers_.on_closed);
  Close();
  if (on_closed) on_closed(why);
}

void StreamConnection::Close() {
  if (closed_) return;
  closed_ = true;
  stream_.reset();
  queue_.Clear();
  // A handler may be running, and its captures must outlive it.
  loop_.Post([self = shared_from_this()] { self->handlers_ = Handlers(); });
}

}  // namespace garam
