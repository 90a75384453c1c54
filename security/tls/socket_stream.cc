#include "security/tls/socket_stream.h"

#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>

#include "common/status.h"
#include "security/tls/socket_error.h"

namespace garam::tls {
namespace {

absl::Status TimedOut() {
  return absl::DeadlineExceededError(std::generic_category().message(ETIMEDOUT));
}

// `result` is that of recv or sendmsg.
absl::StatusOr<size_t> AfterSocketCall(ssize_t result) {
  if (result > 0) return static_cast<size_t>(result);
  if (result < 0 && (errno == EAGAIN || errno == EINTR)) return size_t{0};
  return result == 0 ? absl::UnavailableError("") : SocketError(errno);
}

}  // namespace

SocketStream::~SocketStream() {
  session_.reset();
  close(descriptor_);
}

absl::StatusOr<std::unique_ptr<SocketStream>> SocketStream::Connect(const addrinfo& to,
                                                                    MonoTime deadline) {
  const int descriptor = socket(to.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (descriptor < 0) return SocketError(errno);
  auto stream = std::make_unique<SocketStream>(descriptor);
  const int on = 1;
  setsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  if (connect(descriptor, to.ai_addr, to.ai_addrlen) == 0) return stream;
  if (errno != EINPROGRESS) return SocketError(errno);
  stream->waits_to_write_ = true;
  RETURN_IF_ERROR(stream->AwaitSocket(deadline));
  int error = 0;
  socklen_t size = sizeof(error);
  if (getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &error, &size) != 0) error = errno;
  if (error != 0) return SocketError(error);
  return stream;
}

void SocketStream::StartTls(std::shared_ptr<const Context> context, std::string host) {
  session_ = std::make_unique<Session>(std::move(context), descriptor_, std::move(host));
}

absl::StatusOr<bool> SocketStream::Handshake() {
  ASSIGN_OR_RETURN(const Session::Wait wait, session_->Handshake());
  waits_to_write_ = wait == Session::Wait::kWritable;
  return wait == Session::Wait::kNone;
}

absl::StatusOr<size_t> SocketStream::Read(std::span<char> space) {
  if (session_ != nullptr) {
    iovec piece{space.data(), space.size()};
    return AfterTlsCall(session_->Read({&piece, 1}));
  }
  waits_to_write_ = false;
  return AfterSocketCall(recv(descriptor_, space.data(), space.size(), 0));
}

absl::StatusOr<size_t> SocketStream::Write(std::span<iovec> pieces) {
  if (session_ != nullptr) return AfterTlsCall(session_->Write(pieces));
  waits_to_write_ = true;
  msghdr message{};
  message.msg_iov = pieces.data();
  message.msg_iovlen = pieces.size();
  return AfterSocketCall(sendmsg(descriptor_, &message, MSG_NOSIGNAL));
}

absl::StatusOr<size_t> SocketStream::AfterTlsCall(absl::StatusOr<size_t> result) {
  waits_to_write_ = session_->wait() == Session::Wait::kWritable;
  return result;
}

absl::Status SocketStream::FinishHandshake(MonoTime deadline) {
  while (true) {
    ASSIGN_OR_RETURN(const bool is_done, Handshake());
    if (is_done) return absl::OkStatus();
    RETURN_IF_ERROR(AwaitSocket(deadline));
  }
}

absl::StatusOr<size_t> SocketStream::ReadSome(std::span<char> space, MonoTime deadline) {
  while (true) {
    ASSIGN_OR_RETURN(const size_t count, Read(space));
    if (count > 0) return count;
    if (!has_buffered_input()) RETURN_IF_ERROR(AwaitSocket(deadline));
    // A peer can keep the socket readable with records that hold no data.
    if (MonoTime::clock::now() >= deadline) return TimedOut();
  }
}

absl::Status SocketStream::WriteAll(std::string_view bytes, MonoTime deadline) {
  while (!bytes.empty()) {
    iovec piece{const_cast<char*>(bytes.data()), bytes.size()};
    ASSIGN_OR_RETURN(const size_t count, Write({&piece, 1}));
    if (count == 0) RETURN_IF_ERROR(AwaitSocket(deadline));
    bytes.remove_prefix(count);
  }
  return absl::OkStatus();
}

absl::Status SocketStream::AwaitSocket(MonoTime deadline) const {
  constexpr int64_t kPollMsMax = 60'000;
  while (true) {
    const int64_t left_ms = std::chrono::ceil<Millis>(deadline - MonoTime::clock::now()).count();
    if (left_ms <= 0) return TimedOut();
    pollfd wanted{descriptor_, static_cast<int16_t>(waits_to_write_ ? POLLOUT : POLLIN), 0};
    const int ready = poll(&wanted, 1, static_cast<int>(std::min(left_ms, kPollMsMax)));
    if (ready > 0) return absl::OkStatus();
    if (ready < 0 && errno != EINTR) return SocketError(errno);
  }
}

}  // namespace garam::tls
