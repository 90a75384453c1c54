#include "broker/peers/streams/stream_shard.h"

#include "broker/peers/auth/peer_socket.h"
#include "common/logging.h"

namespace garam {

StreamShard::StreamShard(size_t shard, ShardLoop& loop, Executor& control, PeerEvents& events,
                         OutgoingStream::Options options)
    : shard_(shard),
      loop_(loop),
      control_(control),
      events_(events),
      options_(std::move(options)) {}

void StreamShard::SetPeer(const PeerAddress& address) {
  if (closed_) return;
  auto& stream = outgoing_[address.node];
  if (stream != nullptr) return stream->SetAddress(address);
  const NodeId node = address.node;
  OutgoingStream::Events events;
  events.on_open = [this, node](bool open) {
    control_.Post(
        [&core = events_, node, shard = shard_, open] { core.OnEntryStream(node, shard, open); });
  };
  events.on_messages = [this, node](std::vector<GroupMessage> messages) {
    events_.OnStreamMessages(node, shard_, std::move(messages));
  };
  events.on_share = [this, node](ShareMessage message) {
    events_.OnShareMessage(node, shard_, std::move(message));
  };
  stream = std::make_shared<OutgoingStream>(loop_, shard_, address, options_, std::move(events));
  stream->Wake();
}

void StreamShard::RemovePeer(NodeId node) {
  if (auto stream = outgoing_.extract(node)) stream.mapped()->Close();
  if (auto streams = incoming_.extract(node)) {
    for (auto& [shard, place] : streams.mapped()) place.connection->Close();
  }
}

// The peer's shard of our own number, if it is connected here: with as many shards on both sides
// that is the one which asked. Otherwise any that this loop reads.
StreamConnection* StreamShard::AnswerTo(NodeId to) {
  auto streams = incoming_.find(to);
  if (streams == incoming_.end() || streams->second.empty()) return nullptr;
  auto same = streams->second.find(static_cast<uint32_t>(shard_));
  return (same != streams->second.end() ? same : streams->second.begin())->second.connection.get();
}

bool StreamShard::Send(NodeId to, const std::vector<GroupMessage>& messages) {
  auto outgoing = outgoing_.find(to);
  StreamConnection* const answers = AnswerTo(to);
  bool all = true;
  for (const GroupMessage& message : messages) {
    if (answers != nullptr && IsAnswer(message)) {
      all = answers->Queue(message) && all;
    } else {
      all = outgoing != outgoing_.end() && outgoing->second->Send(message) && all;
    }
  }
  return all;
}

bool StreamShard::Send(NodeId to, const ShareMessage& message) {
  StreamConnection* const responses = message.is_response ? AnswerTo(to) : nullptr;
  if (responses != nullptr) return responses->Queue(message);
  const auto outgoing = outgoing_.find(to);
  return outgoing != outgoing_.end() && outgoing->second->Send(message);
}

void StreamShard::Adopt(TcpSocket socket, const StreamHello& hello, const StreamHello& welcome) {
  if (closed_) return;
  SetPeerSocketOptions(socket);
  const auto connection =
      std::make_shared<StreamConnection>(loop_, std::make_unique<TcpStream>(std::move(socket)),
                                         options_.limits, StreamConnection::Handlers());
  Register(connection, hello, welcome);
  connection->Start();
}

void StreamShard::Greet(std::unique_ptr<ByteStream> stream,
                        std::function<StreamHello(const StreamHello& hello)> response_to) {
  if (closed_) return;
  const uint64_t id = ++adopted_;
  StreamConnection::Handlers handlers;
  handlers.on_hello = [this, id, respond = std::move(response_to)](const StreamHello& hello) {
    const StreamHello response = respond(hello);
    const std::shared_ptr<StreamConnection> greeted = greeting_.at(id);
    if (!response.refusal.empty()) return greeted->QueueHello(response);
    greeting_.erase(id);
    Register(greeted, hello, response);
  };
  handlers.on_messages = [this, id](const std::vector<GroupMessage>&) { EndGreeting(id); };
  handlers.on_closed = [this, id](const absl::Status&) { EndGreeting(id); };
  const auto connection = std::make_shared<StreamConnection>(loop_, std::move(stream),
                                                             options_.limits, std::move(handlers));
  greeting_.emplace(id, connection);
  connection->Start();
  loop_.PostAt(MonoTime::clock::now() + options_.connect_timeout,
               lifetime_.Guard([this, id] { EndGreeting(id); }));
}

// Closes the connection unless it has been welcomed.
void StreamShard::EndGreeting(uint64_t id) {
  if (auto greeting = greeting_.extract(id)) greeting.mapped()->Close();
}

void StreamShard::Register(const std::shared_ptr<StreamConnection>& connection,
                           const StreamHello& hello, const StreamHello& welcome) {
  const NodeId node = hello.self.node;
  const uint64_t id = ++adopted_;
  Adopted& place = incoming_[node][hello.shard];
  // The peer has given up the one before, or is another process now.
  if (place.connection != nullptr) place.connection->Close();

  StreamConnection::Handlers handlers;
  handlers.on_messages = [this, node](std::vector<GroupMessage> messages) {
    events_.OnStreamMessages(node, shard_, std::move(messages));
  };
  handlers.on_share = [this, node](ShareMessage message) {
    events_.OnShareMessage(node, shard_, std::move(message));
  };
  handlers.on_closed = [this, node, from = hello.shard, id](const absl::Status& why) {
    // A peer that goes is told of by our own stream to it; one that talks nonsense is not.
    if (!absl::IsUnavailable(why)) {
      LogWarn("closing the replication connection from node {} (shard {}): {}", node.value(), from,
              std::string(why.message()));
    }
    Drop(node, from, id);
  };
  place.id = id;
  place.connection = connection;
  place.connection->SetHandlers(std::move(handlers));
  place.connection->Agree(hello.protocol);
  place.connection->QueueHello(welcome);
  // A peer that reaches us can be reached: do not wait for our own back-off.
  if (auto outgoing = outgoing_.find(node); outgoing != outgoing_.end()) outgoing->second->Wake();
}

void StreamShard::Drop(NodeId node, uint32_t shard, uint64_t id) {
  auto streams = incoming_.find(node);
  if (streams == incoming_.end()) return;
  auto place = streams->second.find(shard);
  if (place != streams->second.end() && place->second.id == id) streams->second.erase(place);
}

void StreamShard::Close() {
  closed_ = true;
  for (auto& [node, stream] : outgoing_) stream->Close();
  for (auto& [node, streams] : incoming_) {
    for (auto& [shard, place] : streams) place.connection->Close();
  }
  for (auto& [id, connection] : greeting_) connection->Close();
  lifetime_.End();
  greeting_.clear();
  outgoing_.clear();
  incoming_.clear();
}

}  // namespace garam
