#include "broker/peers/streams/stream_listener.h"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <memory>

#include "absl/strings/str_cat.h"
#include "broker/peers/wire/peer_check.h"
#include "common/logging.h"
#include "common/status.h"

namespace garam {
namespace {

namespace asio = boost::asio;

// Errors as values: a peer that hangs up is no exception.
constexpr auto kAwait = asio::as_tuple(asio::use_awaitable);

// A hello is some dozens of bytes; a stranger gets no more memory than this.
constexpr size_t kHelloBytesMax = 4096;

}  // namespace

StreamListener::StreamListener(ShardLoop& loop, Options options, AcceptedFn accepted)
    : loop_(loop),
      options_(std::move(options)),
      accepted_(std::move(accepted)),
      tasks_(loop),
      listener_(loop, "the replication port",
                [this](std::string_view first_bytes, TcpSocket& socket) {
                  PeerAuthenticator* const authenticator = options_.authenticator;
                  if (authenticator == nullptr || authenticator->Screen(first_bytes, socket)) {
                    Adopt(std::move(socket));
                  }
                  return TcpListener::Delay{};
                }) {}

void StreamListener::Adopt(TcpSocket socket) {
  tasks_.Spawn("accepting a replication stream", Greet(std::move(socket)));
}

absl::Status StreamListener::Listen() {
  const absl::Status status = listener_.Listen({.host = options_.host, .port = options_.port});
  if (status.ok()) return status;
  return MakeError(Errc::kInvalidConfig,
                   absl::StrCat("cannot listen on ", options_.host, ":", options_.port,
                                " for replication: ", status.message()));
}

void StreamListener::Stop() {
  listener_.Close();
  tasks_.Join();
}

absl::Status StreamListener::Check(const StreamHello& hello) const {
  const NodeIdentity self = options_.self();
  RETURN_IF_ERROR(CheckReached(hello.to, self.node));
  RETURN_IF_ERROR(CheckPeer(self, hello.self, hello.protocol));
  return options_.admit(hello.self);
}

StreamHello StreamListener::ResponseTo(const StreamHello& hello) {
  StreamHello response;
  response.self = options_.self();
  response.to = hello.self.node;
  response.shard = hello.shard;
  // The stream would stay open whichever cluster the blank node joins.
  if (response.self.cluster_id.empty() || hello.self.cluster_id.empty()) {
    response.refusal = "one of the nodes has not joined a cluster yet";
    return response;
  }
  const absl::Status status = Check(hello);
  if (status.ok()) return response;
  refusals_.Refused("the replication stream", hello.self.node, status);
  response.refusal = status.message().empty() ? status.ToString() : std::string(status.message());
  return response;
}

asio::awaitable<void> StreamListener::Greet(TcpSocket accepted) {
  auto socket = std::make_shared<TcpSocket>(std::move(accepted));
  const TimerId timer = loop_.PostAt(MonoTime::clock::now() + options_.hello_timeout, [socket] {
    boost::system::error_code ignored;
    socket->close(ignored);
  });
  std::string frame(kFrameHeaderBytes, '\0');
  auto [error, count] = co_await asio::async_read(*socket, asio::buffer(frame), kAwait);
  absl::StatusOr<FrameHeader> header = absl::UnavailableError("");
  if (!error) header = ParseFrameHeader(frame, kHelloBytesMax);
  if (header.ok()) {
    frame.resize(header->frame_bytes());
    auto [rest_error, rest] = co_await asio::async_read(
        *socket, asio::buffer(frame.data() + kFrameHeaderBytes, frame.size() - kFrameHeaderBytes),
        kAwait);
    error = rest_error;
  }
  loop_.Cancel(timer);
  // Somebody probing the port, or a peer that died meanwhile.
  if (error || tasks_.cancelled()) co_return;

  const absl::StatusOr<StreamHello> hello =
      header.ok() ? DecodeHello(frame) : absl::StatusOr<StreamHello>(header.status());
  if (!hello.ok()) {
    LogWarn("a replication stream did not begin with a valid handshake: {}",
            hello.status().ToString());
    co_return;
  }
  const StreamHello welcome = ResponseTo(*hello);
  if (welcome.refusal.empty()) {
    accepted_(std::move(*socket), *hello, welcome);
    co_return;
  }
  std::string answer;
  EncodeHello(welcome, answer);
  co_await asio::async_write(*socket, asio::buffer(answer), kAwait);
}

}  // namespace garam
