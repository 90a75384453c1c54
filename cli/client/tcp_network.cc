#include <fmt/format.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <thread>
#include <utility>

#include "cli/client/errors.h"
#include "cli/client/network.h"
#include "cli/client/socket_stream.h"
#include "common/endian.h"
#include "common/status.h"

namespace garam::client {
namespace {

// As in Kafka's clients, a larger frame means that the peer uses another protocol.
constexpr int32_t kFrameBytesMax = 100 << 20;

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

class Socket final : public Connection {
 public:
  Socket(int descriptor, Endpoint peer) : stream_(descriptor), peer_(std::move(peer)) {}

  absl::Status Connect(const addrinfo& to, Time deadline) {
    if (connect(stream_.descriptor(), to.ai_addr, to.ai_addrlen) == 0) return absl::OkStatus();
    if (errno != EINPROGRESS) return Disconnected(std::strerror(errno));
    RETURN_IF_ERROR(Wait(POLLOUT, deadline));
    int error = 0;
    socklen_t size = sizeof(error);
    getsockopt(stream_.descriptor(), SOL_SOCKET, SO_ERROR, &error, &size);
    return error == 0 ? absl::OkStatus() : Disconnected(std::strerror(error));
  }

  absl::Status StartTls(std::shared_ptr<const tls::Context> context, Time deadline) override {
    stream_.StartTls(std::move(context), peer_.host);
    while (true) {
      const absl::StatusOr<bool> is_done = stream_.Handshake();
      if (!is_done.ok() || *is_done) return WithPeer(is_done.status());
      RETURN_IF_ERROR(WaitForStream(deadline));
    }
  }

  absl::StatusOr<Bytes> Call(const std::vector<Bytes>& frame, Time deadline) override {
    for (const Bytes& piece : frame) RETURN_IF_ERROR(Send(piece.view(), deadline));
    char length[4];
    RETURN_IF_ERROR(Receive(length, sizeof(length), deadline));
    const auto size_bytes = LoadBigEndian<int32_t>(length);
    const bool is_first = !std::exchange(has_responded_, true);
    if (size_bytes < 4 || size_bytes > kFrameBytesMax) {
      if (is_first) return NotABroker(peer_, {length, sizeof(length)});
      return Disconnected("the peer does not speak Kafka's protocol");
    }
    std::string response(static_cast<size_t>(size_bytes), '\0');
    RETURN_IF_ERROR(Receive(response.data(), response.size(), deadline));
    return Bytes::Take(std::move(response));
  }

 private:
  absl::Status Wait(int16_t event, Time deadline) {
    while (true) {
      const auto left =
          std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
      pollfd wanted{stream_.descriptor(), event, 0};
      const int ready = poll(&wanted, 1, static_cast<int>(std::max<int64_t>(0, left.count())));
      if (ready > 0) return absl::OkStatus();
      if (ready == 0) return KafkaError(kafka::ErrorCode::kRequestTimedOut);
      if (errno != EINTR) return Disconnected(std::strerror(errno));
    }
  }

  absl::Status WaitForStream(Time deadline) {
    return Wait(stream_.waits_to_write() ? POLLOUT : POLLIN, deadline);
  }

  // Adds the peer's address to a TLS error.
  absl::Status WithPeer(const absl::Status& status) const {
    if (!IsAuthenticationError(status)) return status;
    return TlsError(fmt::format("SSL handshake failed with {}: {}", peer_.ToString(),
                                std::string(status.message())));
  }

  absl::Status Send(std::string_view bytes, Time deadline) {
    while (!bytes.empty()) {
      iovec piece{const_cast<char*>(bytes.data()), bytes.size()};
      const absl::StatusOr<size_t> sent = stream_.Write({&piece, 1});
      if (!sent.ok()) return WithPeer(sent.status());
      if (*sent == 0) RETURN_IF_ERROR(WaitForStream(deadline));
      bytes.remove_prefix(*sent);
    }
    return absl::OkStatus();
  }

  absl::Status Receive(char* to, size_t count, Time deadline) {
    while (count > 0) {
      const absl::StatusOr<size_t> received = stream_.Read({to, count});
      if (!received.ok()) return WithPeer(received.status());
      if (*received == 0) RETURN_IF_ERROR(WaitForStream(deadline));
      to += *received;
      count -= *received;
    }
    return absl::OkStatus();
  }

  SocketStream stream_;
  const Endpoint peer_;
  bool has_responded_ = false;
};

class SystemNetwork final : public Network {
 public:
  bool CanResolve(const std::string& host) override { return Resolve(host, 0) != nullptr; }

  absl::StatusOr<std::unique_ptr<Connection>> Connect(const Endpoint& to, Time deadline) override {
    const Addresses addresses = Resolve(to.host, to.port);
    absl::Status last = Disconnected(fmt::format("cannot resolve {}", to.host));
    for (const addrinfo* at = addresses.get(); at != nullptr; at = at->ai_next) {
      const int descriptor = socket(at->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
      if (descriptor < 0) continue;
      auto connection = std::make_unique<Socket>(descriptor, to);
      const int on = 1;
      setsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
      last = connection->Connect(*at, deadline);
      if (last.ok()) return connection;
    }
    return last;
  }

  Time Now() override { return std::chrono::steady_clock::now(); }
  void Pause(std::chrono::milliseconds duration) override { std::this_thread::sleep_for(duration); }
};

}  // namespace

std::string Endpoint::ToString() const {
  return host.find(':') == std::string::npos ? fmt::format("{}:{}", host, port)
                                             : fmt::format("[{}]:{}", host, port);
}

Network& TcpNetwork() {
  static SystemNetwork network;
  return network;
}

}  // namespace garam::client
