#include "client/async/connection.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "client/async/host_addresses.h"
#include "common/endian.h"

namespace garam::async {
namespace {

constexpr size_t kReceiveBytes = 256 << 10;
constexpr size_t kPiecesMax = 32;
// Larger answers than any fetch asks for are garbage.
constexpr int32_t kAnswerBytesMax = 256 << 20;

absl::StatusOr<int> ConnectTo(const Endpoint& endpoint) {
  const std::optional<in_addr> host = HostAddresses::OfProcess().Find(endpoint.host);
  if (!host) return MakeError(Errc::kInvalidRequest, absl::StrCat("no such host: ", endpoint.host));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<uint16_t>(endpoint.port));
  address.sin_addr = *host;
  const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  const int failed = connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof(address));
  const int reason = errno;
  if (failed == 0 || reason == EINPROGRESS) return fd;
  close(fd);
  return MakeError(Errc::kTimedOut, absl::StrCat("cannot connect to ", endpoint.host, ":",
                                                 endpoint.port, ": ", strerror(reason)));
}

}  // namespace

absl::StatusOr<std::unique_ptr<Connection>> Connection::Open(Poller& poller,
                                                             const Endpoint& endpoint,
                                                             Listener* listener) {
  ASSIGN_OR_RETURN(const int fd, ConnectTo(endpoint));
  const int on = 1;
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  std::unique_ptr<Connection> connection(new Connection(poller, fd, endpoint, listener));
  const client::Security* const security = endpoint.security.get();
  if (security != nullptr && security->tls_context != nullptr) {
    connection->stream_.StartTls(security->tls_context, endpoint.host);
    connection->is_handshaking_ = true;
    connection->WatchWritable(true);  // The handshake begins when the socket has connected.
  }
  if (security != nullptr && security->login) {
    RETURN_IF_ERROR(connection->BeginLogin());
    connection->Flush();
  }
  return connection;
}

Connection::Connection(Poller& poller, int fd, Endpoint endpoint, Listener* listener)
    : poller_(poller),
      stream_(fd),
      endpoint_(std::move(endpoint)),
      listener_(listener),
      received_(kReceiveBytes, '\0') {
  poller_.Add(fd, EPOLLIN, this);
}

Connection::~Connection() { poller_.Remove(stream_.descriptor()); }

void Connection::SendOwned(std::string frame, int64_t cookie) {
  Submit({std::move(frame), {}, cookie});
}

void Connection::SendShared(std::string_view frame, int64_t cookie) { Submit({{}, frame, cookie}); }

void Connection::SendUnanswered(std::string_view frame) { Submit({{}, frame, std::nullopt}); }

void Connection::Submit(Submitted frame) {
  if (renew_at_ns_ && NowNs() >= *renew_at_ns_ && !BeginLogin().ok()) {
    shutdown(stream_.descriptor(), SHUT_RDWR);  // The poller then reports the closed connection.
  }
  if (frame.cookie) ++unanswered_;
  unsent_bytes_ += frame.owned.size() + frame.shared.size();
  if (login_) {
    held_.push_back(std::move(frame));
  } else {
    Release(std::move(frame));
  }
  Flush();
}

void Connection::Release(Submitted frame) {
  const int32_t correlation = Enqueue(frame.shared, std::move(frame.owned));
  if (frame.cookie) in_flight_.push_back({correlation, frame.cookie});
}

void Connection::ContinueHandshake() {
  const absl::StatusOr<bool> is_done = stream_.Handshake();
  if (!is_done.ok()) return Close();
  if (!*is_done) return WatchWritable(stream_.waits_to_write());
  is_handshaking_ = false;
  Flush();
}

absl::Status Connection::BeginLogin() {
  renew_at_ns_.reset();
  ASSIGN_OR_RETURN(login_, client::Login::Begin(*endpoint_.security, endpoint_.host));
  login_began_ns_ = NowNs();
  EnqueueLoginRequest();
  return absl::OkStatus();
}

void Connection::EnqueueLoginRequest() {
  std::string frame;
  for (const Bytes& piece : login_->request()) frame.append(piece.view());
  unsent_bytes_ += frame.size();
  in_flight_.push_back({Enqueue({}, std::move(frame)), std::nullopt});
}

bool Connection::OnLoginResponse(std::string_view response) {
  if (!login_->OnResponse(Bytes::Copy(response)).ok()) return false;
  if (!login_->request().empty()) {
    EnqueueLoginRequest();
  } else {
    if (const auto after = login_->renew_after()) {
      renew_at_ns_ = login_began_ns_ + after->count() * kNsPerMs;
    }
    login_.reset();
    for (Submitted& frame : held_) Release(std::move(frame));
    held_.clear();
  }
  Flush();
  return true;
}

int32_t Connection::Enqueue(std::string_view frame, std::string owned) {
  Outgoing& out = outgoing_.emplace_back();
  out.owned = std::move(owned);
  if (!out.owned.empty()) frame = out.owned;
  std::memcpy(out.prefix.data(), frame.data(), out.prefix.size());
  StoreBigEndian<int32_t>(out.prefix.data() + kCorrelationAt, next_correlation_);
  out.rest = frame.substr(out.prefix.size());
  return next_correlation_++;
}

void Connection::Flush() {
  if (is_handshaking_) return;
  while (!outgoing_.empty()) {
    std::array<iovec, kPiecesMax * 2> pieces;
    size_t used = 0;
    for (size_t i = 0; i < std::min(outgoing_.size(), kPiecesMax); ++i) {
      Outgoing& out = outgoing_[i];
      const size_t head = out.prefix.size();
      if (out.sent < head) pieces[used++] = {out.prefix.data() + out.sent, head - out.sent};
      const size_t skip = out.sent > head ? out.sent - head : 0;
      pieces[used++] = {const_cast<char*>(out.rest.data()) + skip, out.rest.size() - skip};
    }
    const absl::StatusOr<size_t> sent = stream_.Write({pieces.data(), used});
    if (!sent.ok() || *sent == 0) break;
    Sent(*sent);
  }
  // A broken socket is left to the poller, which reports it on the next turn.
  WatchWritable(!outgoing_.empty());
}

void Connection::WatchWritable(bool wants_write) {
  if (wants_write == wants_write_) return;
  wants_write_ = wants_write;
  poller_.Modify(stream_.descriptor(), wants_write ? EPOLLIN | EPOLLOUT : EPOLLIN, this);
}

void Connection::Sent(size_t bytes) {
  unsent_bytes_ -= bytes;
  while (bytes > 0) {
    Outgoing& out = outgoing_.front();
    const size_t whole = out.prefix.size() + out.rest.size();
    const size_t part = std::min(bytes, whole - out.sent);
    out.sent += part;
    bytes -= part;
    if (out.sent == whole) outgoing_.pop_front();
  }
}

void Connection::OnEvents(uint32_t events) {
  if (closed_) return;
  if (is_handshaking_) return ContinueHandshake();
  if ((events & EPOLLOUT) != 0) Flush();
  if ((events & (EPOLLIN | EPOLLHUP | EPOLLERR)) != 0) Receive();
}

void Connection::Receive() {
  do {
    if (received_bytes_ == received_.size()) received_.resize(received_.size() * 2);
    const size_t room = received_.size() - received_bytes_;
    const absl::StatusOr<size_t> got = stream_.Read({received_.data() + received_bytes_, room});
    if (!got.ok()) return Close();
    if (*got == 0) return;
    received_bytes_ += *got;
    if (!Deliver() && !closed_) Close();
  } while (!closed_ && stream_.has_buffered_input());
}

bool Connection::Deliver() {
  size_t at = 0;
  // The listener may give the connection up while it handles an answer.
  while (!closed_ && received_bytes_ - at >= 2 * sizeof(int32_t)) {
    const int32_t size = LoadBigEndian<int32_t>(received_.data() + at);
    if (size < 4 || size > kAnswerBytesMax) return false;
    const size_t whole = static_cast<size_t>(size) + sizeof(int32_t);
    if (received_bytes_ - at < whole) {
      if (received_.size() < whole) received_.resize(whole + kReceiveBytes);
      break;
    }
    const int32_t correlation = LoadBigEndian<int32_t>(received_.data() + at + 4);
    if (in_flight_.empty() || in_flight_.front().correlation != correlation) return false;
    const std::optional<int64_t> cookie = in_flight_.front().cookie;
    in_flight_.pop_front();
    if (cookie) {
      --unanswered_;
      listener_->OnAnswer(*this, *cookie, {received_.data() + at + 8, whole - 8});
    } else if (!OnLoginResponse({received_.data() + at + 4, whole - 4})) {
      return false;
    }
    at += whole;
  }
  if (at > 0) std::memmove(received_.data(), received_.data() + at, received_bytes_ - at);
  received_bytes_ -= at;
  return true;
}

void Connection::Close() {
  closed_ = true;
  poller_.Remove(stream_.descriptor());
  listener_->OnClosed(*this);
}

}  // namespace garam::async
