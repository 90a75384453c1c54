#include "cli/client/socket_stream.h"

#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "cli/client/errors.h"

namespace garam::client {
namespace {

absl::Status FromTlsStatus(const absl::Status& status) {
  const std::string message(status.message());
  return absl::IsUnauthenticated(status) ? TlsError(message)
                                         : KafkaError(kafka::ErrorCode::kNetworkException, message);
}

// `result` is that of recv or sendmsg.
absl::StatusOr<size_t> AfterSocketCall(ssize_t result) {
  if (result > 0) return static_cast<size_t>(result);
  if (result < 0 && (errno == EAGAIN || errno == EINTR)) return size_t{0};
  return KafkaError(kafka::ErrorCode::kNetworkException, result == 0 ? "" : std::strerror(errno));
}

}  // namespace

SocketStream::~SocketStream() {
  session_.reset();
  close(descriptor_);
}

void SocketStream::StartTls(std::shared_ptr<const tls::Context> context, std::string host) {
  session_ = std::make_unique<tls::Session>(std::move(context), descriptor_, std::move(host));
}

absl::StatusOr<bool> SocketStream::Handshake() {
  const absl::StatusOr<tls::Session::Wait> wait = session_->Handshake();
  if (!wait.ok()) return FromTlsStatus(wait.status());
  waits_to_write_ = *wait == tls::Session::Wait::kWritable;
  return *wait == tls::Session::Wait::kNone;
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
  if (!result.ok()) return FromTlsStatus(result.status());
  waits_to_write_ = session_->wait() == tls::Session::Wait::kWritable;
  return result;
}

}  // namespace garam::client
