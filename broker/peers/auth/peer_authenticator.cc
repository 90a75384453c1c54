#include "broker/peers/auth/peer_authenticator.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/peers/auth/peer_socket.h"
#include "common/logging.h"

namespace garam {
namespace {

constexpr size_t kHandshakeThreads = 2;

}  // namespace

PeerAuthenticator::PeerAuthenticator(std::shared_ptr<PeerCredentials> credentials, Options options)
    : credentials_(std::move(credentials)),
      options_(std::move(options)),
      pool_("garam-peer", kHandshakeThreads) {}

std::shared_ptr<PeerLogin> PeerAuthenticator::Connect(ShardLoop& loop, TcpSocket socket,
                                                      PeerRoute route, NodeId node,
                                                      PeerLogin::DoneFn done) {
  auto report = [this, host = RemoteAddressOf(socket), done = std::move(done)](
                    absl::StatusOr<std::unique_ptr<ByteStream>> stream) mutable {
    if (absl::IsUnauthenticated(stream.status())) {
      options_.on_refused(host,
                          absl::StrCat("cannot connect to a node: ", stream.status().message()));
    }
    std::move(done)(std::move(stream));
  };
  auto login =
      std::make_shared<PeerLogin>(loop, PeerLogin::Context{credentials_, pool_, options_.timeout},
                                  std::move(socket), std::move(report));
  login->Connect(route, {.node = node, .may_be_controller = options_.may_be_controller(node)});
  return login;
}

void PeerAuthenticator::AdmitOldController(NodeId node, std::weak_ptr<const void> connection) {
  PeerTokens& tokens = credentials_->tokens();
  if (!tokens.HasOldController()) {
    WarnAlways(
        "connections between nodes need only the security of the controller listener, also on "
        "this broker's port, while controller {} runs 0.2.0: upgrade all controllers",
        node.value());
  }
  tokens.AddOldController(std::move(connection));
}

bool PeerAuthenticator::Screen(std::string_view first_bytes, TcpSocket& socket) {
  if (const std::optional<PeerRoute> route = RouteOfPreamble(first_bytes)) {
    Accept(*route, std::string(first_bytes), std::move(socket));
    return false;
  }
  if (credentials_->AcceptsOpen()) return true;
  // A connection that sends nothing is usually a health check.
  if (!first_bytes.empty()) {
    options_.on_refused(RemoteAddressOf(socket),
                        "the connection did not authenticate as a node; a client must use a client "
                        "listener, and a node needs this node's security settings, with "
                        "garam.peer.security other than off");
  }
  return false;
}

void PeerAuthenticator::Accept(PeerRoute route, std::string preamble, TcpSocket socket) {
  if (pending_.size() >= options_.pending_max) Displace();
  ShardLoop* const loop = route.plane == PeerPlane::kControl
                              ? options_.control_loop
                              : options_.shards[route.shard % options_.shards.size()];
  const uint64_t number = pending_.NextNumber();
  const std::string host = RemoteAddressOf(socket);
  auto done = [this, number, route, host](absl::StatusOr<std::unique_ptr<ByteStream>> stream) {
    options_.shards[0]->Post([this, number] { pending_.Remove(number); });
    if (stream.ok()) return options_.on_accepted(route, *std::move(stream));
    if (absl::IsUnavailable(stream.status()) || absl::IsCancelled(stream.status())) return;
    options_.on_refused(host, std::string(stream.status().message()));
  };
  auto login =
      std::make_shared<PeerLogin>(*loop, PeerLogin::Context{credentials_, pool_, options_.timeout},
                                  MoveTo(*loop, std::move(socket)), std::move(done));
  pending_.Add(number, Pending{host, loop, login});
  loop->Post([login, preamble = std::move(preamble)] { login->Accept(preamble); });
}

void PeerAuthenticator::Displace() {
  const uint64_t number = pending_.NextToDisplace();
  Abort(pending_.at(number),
        absl::ResourceExhaustedError("too many connections from this address have not finished "
                                     "the security handshake; let only nodes reach this port"));
  pending_.Remove(number);
}

void PeerAuthenticator::Abort(const Pending& pending, absl::Status error) {
  pending.loop->Post([login = pending.login, error = std::move(error)] { login->Abort(error); });
}

void PeerAuthenticator::Stop() {
  options_.shards[0]->RunAndWait([this] {
    for (const auto& [number, pending] : pending_.all()) {
      Abort(pending, absl::CancelledError("the broker is stopping"));
    }
    pending_.Clear();
  });
  options_.control_loop->RunAndWait([] {});
  for (ShardLoop* const loop : options_.shards) loop->RunAndWait([] {});
  pool_.Stop();
}

}  // namespace garam
