#include "broker/peers/streams/replication_plane.h"

#include <utility>

#include "broker/peers/streams/stream_listener.h"
#include "common/status.h"

namespace garam {

ReplicationPlane::ReplicationPlane(ReplicationOptions options, std::vector<ShardLoop*> loops,
                                   PeerEvents& events)
    : options_(std::move(options)), loops_(std::move(loops)), events_(events) {
  OutgoingStream::Options stream;
  stream.limits = {options_.frame_bytes_max, options_.queue_bytes_max};
  stream.backoff_min = options_.backoff_min;
  stream.backoff_max = options_.backoff_max;
  stream.connect_timeout = options_.handshake_timeout;
  stream.self = options_.self;
  stream.authenticator = options_.authenticator;
  for (size_t shard = 0; shard < loops_.size(); ++shard) {
    shards_.push_back(
        std::make_shared<StreamShard>(shard, *loops_[shard], *loops_[0], events, stream));
  }
  listener_ = MakeListener();
}

ReplicationPlane::~ReplicationPlane() { Stop(); }

std::unique_ptr<StreamListener> ReplicationPlane::MakeListener() {
  StreamListener::Options options;
  options.host = options_.listen_host;
  options.port = options_.listen_port;
  options.hello_timeout = options_.handshake_timeout;
  options.self = options_.self;
  options.authenticator = options_.authenticator;
  options.admit = [this](const NodeIdentity& peer) { return events_.Admit(peer); };
  auto accepted = [this](TcpSocket socket, const StreamHello& hello, const StreamHello& welcome) {
    const size_t shard = hello.shard % shards_.size();
    socket = MoveTo(*loops_[shard], std::move(socket));
    loops_[shard]->Post([to = shards_[shard], socket = std::move(socket), hello,
                         welcome]() mutable { to->Adopt(std::move(socket), hello, welcome); });
  };
  return std::make_unique<StreamListener>(*loops_[0], std::move(options), accepted);
}

void ReplicationPlane::Adopt(TcpSocket socket) { listener_->Adopt(std::move(socket)); }

void ReplicationPlane::AdoptAuthenticated(size_t peer_shard, std::unique_ptr<ByteStream> stream) {
  shards_[peer_shard % shards_.size()]->Greet(
      std::move(stream), [this](const StreamHello& hello) { return listener_->ResponseTo(hello); });
}

absl::Status ReplicationPlane::Listen() {
  RETURN_IF_ERROR(listener_->Listen());
  port_ = listener_->port();
  return absl::OkStatus();
}

void ReplicationPlane::Start() {
  started_ = true;
  listener_->Start();
}

void ReplicationPlane::Stop() {
  if (!started_ || std::exchange(stopped_, true)) return;
  listener_->Stop();
  for (size_t shard = 0; shard < shards_.size(); ++shard) {
    loops_[shard]->RunAndWait([to = shards_[shard]] { to->Close(); });
  }
}

void ReplicationPlane::SetPeer(PeerAddress address) {
  for (size_t shard = 0; shard < shards_.size(); ++shard) {
    loops_[shard]->Post([to = shards_[shard], address] { to->SetPeer(address); });
  }
}

void ReplicationPlane::RemovePeer(NodeId node) {
  for (size_t shard = 0; shard < shards_.size(); ++shard) {
    loops_[shard]->Post([to = shards_[shard], node] { to->RemovePeer(node); });
  }
}

bool ReplicationPlane::Send(NodeId to, size_t shard, std::vector<GroupMessage> messages) {
  return shards_[shard]->Send(to, messages);
}

bool ReplicationPlane::SendShare(NodeId to, size_t shard, const ShareMessage& message) {
  return shards_[shard]->Send(to, message);
}

}  // namespace garam
