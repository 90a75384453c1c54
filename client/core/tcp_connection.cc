#include "client/core/tcp_connection.h"

#include <fmt/format.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <span>
#include <system_error>
#include <thread>
#include <utility>

#include "client/core/errors.h"
#include "common/endian.h"
#include "common/status.h"

namespace garam::client {
namespace {

// As in Kafka's clients, a larger frame means that the peer uses another protocol.
constexpr int32_t kFrameBytesMax = 100 << 20;
constexpr size_t kFrameLengthBytes = sizeof(int32_t);

struct FreeAddresses {
  void operator()(addrinfo* list) const { freeaddrinfo(list); }
};
using Addresses = std::unique_ptr<addrinfo, FreeAddresses>;

// Null if the name does not resolve.
Addresses Resolve(const std::string& host, uint16_t port) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int failed = getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found);
  return Addresses(failed != 0 ? nullptr : found);
}

absl::Status Disconnected(std::string_view reason) {
  return KafkaError(kafka::ErrorCode::kNetworkException, reason);
}

absl::Status SystemError(int error) { return Disconnected(std::generic_category().message(error)); }

// Converts the error of a tls::SocketStream to that of Kafka's clients.
absl::Status ToKafkaError(const absl::Status& status, const Endpoint& peer) {
  const std::string message(status.message());
  if (!absl::IsUnauthenticated(status)) return Disconnected(message);
  return TlsError(fmt::format("SSL handshake failed with {}: {}", peer.ToString(), message));
}

// The error for a peer whose first four bytes are not the length of a response. It is not
// retriable.
absl::Status NotABroker(const Endpoint& peer, std::string_view first_bytes) {
  constexpr std::string_view kTlsAlert = "\x15\x03";
  if (first_bytes.starts_with(kTlsAlert)) {
    return TlsError(fmt::format(
        "{} speaks TLS. Set security.protocol=SSL or SASL_SSL in the client's properties, or use "
        "the port of a listener without TLS.",
        peer.ToString()));
  }
  const std::string_view protocol = first_bytes == "HTTP" ? "HTTP" : "another protocol";
  return KafkaError(kafka::ErrorCode::kUnsupportedVersion,
                    fmt::format("{} speaks {}: it is not a broker's PLAINTEXT listener",
                                peer.ToString(), protocol));
}

// Waits until one of `descriptors` is ready, or until `deadline`. Negative ones are ignored.
absl::Status PollUntil(std::span<pollfd> descriptors, Time deadline) {
  while (true) {
    const auto left = std::max<std::chrono::nanoseconds>(deadline - Time::clock::now(), {});
    const auto seconds = std::chrono::floor<std::chrono::seconds>(left);
    const timespec timeout{.tv_sec = seconds.count(), .tv_nsec = (left - seconds).count()};
    if (ppoll(descriptors.data(), descriptors.size(), &timeout, nullptr) >= 0) {
      return absl::OkStatus();
    }
    if (errno != EINTR) return SystemError(errno);
  }
}

pollfd PollFor(const Event* event) {
  return {.fd = event == nullptr ? -1 : event->descriptor(), .events = POLLIN, .revents = 0};
}

void SetBufferBytes(int descriptor, int option, int bytes) {
  if (bytes > 0) setsockopt(descriptor, SOL_SOCKET, option, &bytes, sizeof(bytes));
}

// Removes the first `bytes` of `pieces`.
void SkipWritten(std::span<iovec>& pieces, size_t bytes) {
  for (; !pieces.empty() && bytes >= pieces[0].iov_len; pieces = pieces.subspan(1)) {
    bytes -= pieces[0].iov_len;
  }
  if (!pieces.empty()) {
    pieces[0] = {static_cast<char*>(pieces[0].iov_base) + bytes, pieces[0].iov_len - bytes};
  }
}

}  // namespace

absl::StatusOr<std::unique_ptr<Event>> Event::Make() {
  const int descriptor = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
  if (descriptor < 0) return SystemError(errno);
  return std::unique_ptr<Event>(new Event(descriptor));
}

Event::~Event() { close(descriptor_); }

void Event::Set() const { eventfd_write(descriptor_, 1); }

void Event::Clear() const {
  eventfd_t count = 0;
  eventfd_read(descriptor_, &count);
}

bool Event::Wait(Time deadline) const {
  pollfd flag = PollFor(this);
  return PollUntil({&flag, 1}, deadline).ok() && flag.revents != 0;
}

TcpConnection::TcpConnection(int descriptor, Endpoint peer, const Event* cancel)
    : stream_(descriptor),
      peer_(std::move(peer)),
      cancel_(cancel),
      incoming_(kFrameLengthBytes, '\0') {}

bool TcpConnection::CanResolve(const std::string& host) { return Resolve(host, 0) != nullptr; }

absl::StatusOr<std::unique_ptr<TcpConnection>> TcpConnection::Open(const Endpoint& to,
                                                                   Time deadline,
                                                                   const Event* cancel,
                                                                   SocketBufferBytes buffers) {
  if (cancel != nullptr && cancel->Wait(Time())) return absl::CancelledError();
  const Addresses addresses = Resolve(to.host, to.port);
  absl::Status last = Disconnected(fmt::format("cannot resolve {}", to.host));
  for (const addrinfo* at = addresses.get(); at != nullptr; at = at->ai_next) {
    const int descriptor = socket(at->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (descriptor < 0) {
      last = SystemError(errno);
      continue;
    }
    std::unique_ptr<TcpConnection> connection(new TcpConnection(descriptor, to, cancel));
    SetBufferBytes(descriptor, SO_SNDBUF, buffers.send);
    SetBufferBytes(descriptor, SO_RCVBUF, buffers.receive);
    last = connection->Connect(*at, deadline);
    if (last.ok()) return connection;
  }
  return last;
}

absl::Status TcpConnection::Connect(const addrinfo& address, Time deadline) {
  const int descriptor = stream_.descriptor();
  const int on = 1;
  setsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  if (connect(descriptor, address.ai_addr, address.ai_addrlen) == 0) return absl::OkStatus();
  if (errno != EINPROGRESS) return SystemError(errno);
  RETURN_IF_ERROR(AwaitOrTimeOut(POLLOUT, deadline));
  int error = 0;
  socklen_t size = sizeof(error);
  if (getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &error, &size) != 0) error = errno;
  return error == 0 ? absl::OkStatus() : SystemError(error);
}

absl::Status TcpConnection::StartTls(std::shared_ptr<const tls::Context> context, Time deadline) {
  stream_.StartTls(std::move(context), peer_.host);
  while (true) {
    const absl::StatusOr<bool> is_done = stream_.Handshake();
    if (!is_done.ok()) return ToKafkaError(is_done.status(), peer_);
    if (*is_done) return absl::OkStatus();
    RETURN_IF_ERROR(AwaitOrTimeOut(AwaitedEvents(), deadline));
  }
}

absl::StatusOr<Bytes> TcpConnection::Call(const std::vector<Bytes>& frame, Time deadline) {
  RETURN_IF_ERROR(Send(frame, deadline));
  ASSIGN_OR_RETURN(std::optional<Bytes> response, Receive(deadline));
  if (!response) return KafkaError(kafka::ErrorCode::kRequestTimedOut);
  return *std::move(response);
}

absl::Status TcpConnection::Send(const std::vector<Bytes>& frame, Time deadline) {
  std::vector<iovec> pieces;
  pieces.reserve(frame.size());
  for (const Bytes& piece : frame) {
    if (!piece.empty()) pieces.push_back({const_cast<char*>(piece.data()), piece.size()});
  }
  for (std::span<iovec> left = pieces; !left.empty();) {
    const absl::StatusOr<size_t> written =
        stream_.Write(left.first(std::min<size_t>(left.size(), IOV_MAX)));
    if (!written.ok()) return ToKafkaError(written.status(), peer_);
    if (*written == 0) RETURN_IF_ERROR(AwaitOrTimeOut(AwaitedEvents(), deadline));
    SkipWritten(left, *written);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::optional<Bytes>> TcpConnection::Receive(Time until, const Event* wake) {
  while (!has_length_ || received_bytes_ < incoming_.size()) {
    const absl::StatusOr<size_t> count =
        stream_.Read(std::span(incoming_).subspan(received_bytes_));
    if (!count.ok()) return ToKafkaError(count.status(), peer_);
    received_bytes_ += *count;
    if (!has_length_ && received_bytes_ == kFrameLengthBytes) RETURN_IF_ERROR(BeginResponse());
    if (*count > 0) continue;
    // Checked here, because a peer can keep the socket readable with TLS records without data.
    if (Time::clock::now() >= until) return std::nullopt;
    if (stream_.has_buffered_input()) continue;
    ASSIGN_OR_RETURN(const bool is_ready, Await(AwaitedEvents(), until, wake));
    if (!is_ready) return std::nullopt;
  }
  has_length_ = false;
  received_bytes_ = 0;
  return Bytes::Take(std::exchange(incoming_, std::string(kFrameLengthBytes, '\0')));
}

absl::Status TcpConnection::BeginResponse() {
  const auto size_bytes = LoadBigEndian<int32_t>(incoming_.data());
  const bool is_first = !std::exchange(has_responded_, true);
  if (size_bytes < 4 || size_bytes > kFrameBytesMax) {
    if (is_first) return NotABroker(peer_, incoming_);
    return Disconnected("the peer does not speak Kafka's protocol");
  }
  incoming_.resize(static_cast<size_t>(size_bytes));
  has_length_ = true;
  received_bytes_ = 0;
  return absl::OkStatus();
}

int16_t TcpConnection::AwaitedEvents() const { return stream_.waits_to_write() ? POLLOUT : POLLIN; }

absl::StatusOr<bool> TcpConnection::Await(int16_t events, Time until, const Event* wake) const {
  std::array<pollfd, 3> all = {pollfd{.fd = stream_.descriptor(), .events = events, .revents = 0},
                               PollFor(cancel_), PollFor(wake)};
  RETURN_IF_ERROR(PollUntil(all, until));
  const auto& [socket, cancelled, woken] = all;
  if (cancelled.revents != 0) return absl::CancelledError();
  if (woken.revents == 0) return socket.revents != 0;
  wake->Clear();
  return false;
}

absl::Status TcpConnection::AwaitOrTimeOut(int16_t events, Time deadline) const {
  if (Time::clock::now() < deadline) {
    ASSIGN_OR_RETURN(const bool is_ready, Await(events, deadline, nullptr));
    if (is_ready) return absl::OkStatus();
  }
  return KafkaError(kafka::ErrorCode::kRequestTimedOut);
}

absl::StatusOr<std::unique_ptr<Connection>> SystemNetwork::Connect(const Endpoint& to,
                                                                   Time deadline) {
  return TcpConnection::Open(to, deadline, cancel_);
}

void SystemNetwork::Pause(std::chrono::milliseconds duration) {
  if (cancel_ == nullptr) return std::this_thread::sleep_for(duration);
  cancel_->Wait(Now() + duration);
}

std::string Endpoint::ToString() const {
  return host.contains(':') ? fmt::format("[{}]:{}", host, port) : fmt::format("{}:{}", host, port);
}

Network& TcpNetwork() {
  static SystemNetwork network;
  return network;
}

}  // namespace garam::client
