#include <fmt/format.h>
#include <netdb.h>
#include <sys/socket.h>

#include <thread>
#include <utility>

#include "client/core/errors.h"
#include "client/core/network.h"
#include "common/endian.h"
#include "common/status.h"
#include "security/tls/socket_stream.h"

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

// Converts the error of a tls::SocketStream to that of Kafka's clients.
absl::Status ToKafkaError(const absl::Status& status, const Endpoint& peer) {
  if (status.ok()) return status;
  if (absl::IsDeadlineExceeded(status)) return KafkaError(kafka::ErrorCode::kRequestTimedOut);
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

class Socket final : public Connection {
 public:
  Socket(std::unique_ptr<tls::SocketStream> stream, Endpoint peer)
      : stream_(std::move(stream)), peer_(std::move(peer)) {}

  absl::Status StartTls(std::shared_ptr<const tls::Context> context, Time deadline) override {
    stream_->StartTls(std::move(context), peer_.host);
    return ToKafkaError(stream_->FinishHandshake(deadline), peer_);
  }

  absl::StatusOr<Bytes> Call(const std::vector<Bytes>& frame, Time deadline) override {
    for (const Bytes& piece : frame) {
      RETURN_IF_ERROR(ToKafkaError(stream_->WriteAll(piece.view(), deadline), peer_));
    }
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
  absl::Status Receive(char* to, size_t count, Time deadline) {
    while (count > 0) {
      const absl::StatusOr<size_t> received = stream_->ReadSome({to, count}, deadline);
      if (!received.ok()) return ToKafkaError(received.status(), peer_);
      to += *received;
      count -= *received;
    }
    return absl::OkStatus();
  }

  const std::unique_ptr<tls::SocketStream> stream_;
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
      auto stream = tls::SocketStream::Connect(*at, deadline);
      if (stream.ok()) return std::make_unique<Socket>(*std::move(stream), to);
      last = ToKafkaError(stream.status(), to);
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
