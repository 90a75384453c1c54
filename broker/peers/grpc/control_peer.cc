#include "broker/peers/grpc/control_peer.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "broker/peers/grpc/control_convert.h"
#include "broker/peers/grpc/grpc_deadline.h"
#include "broker/peers/grpc/status_map.h"
#include "broker/peers/wire/peer_check.h"
#include "common/logging.h"
#include "common/status.h"

namespace garam {
namespace {

// A dial may hang in a lookup or at an old address, although a new one would reach the peer.
constexpr Duration kLateDialSharedFor = Millis(1000);

}  // namespace

struct ControlPeer::Attempt {
  MonoTime deadline;
  HandshakeFn done;
  std::string host;  // The name, or the last IP address.
  int dials = 0;
  std::shared_ptr<ControlChannel> channel;
  bool uses_stream = false;  // It uses the connection of the pair's stream.
  bool uses_spare = false;
  std::shared_ptr<Stub> stub;
  std::unique_ptr<grpc::ClientContext> context;
  control::Hello hello;
  control::Welcome welcome;
};

ControlPeer::ControlPeer(PeerAddress address, const Context& context)
    : address_(std::move(address)), context_(context), backoff_(context.backoff_min) {
  copy_channel_ = NewChannel(address_.host);
  channel_ = NewChannel(address_.host);  // Connects when it is first used.
}

std::shared_ptr<ControlChannel> ControlPeer::NewChannel(const std::string& host) const {
  const ControlChannel::Options options{context_.executor, context_.tunnels, context_.backoff_min,
                                        context_.backoff_max, address_.node};
  return std::make_shared<ControlChannel>(host, address_.control_port, options);
}

std::shared_ptr<PairStream> ControlPeer::stream() const {
  std::lock_guard lock(mutex_);
  return stream_;
}

std::shared_ptr<ControlChannel> ControlPeer::channel() const {
  std::lock_guard lock(mutex_);
  return channel_;
}

void ControlPeer::Open() { OpenStream(); }

void ControlPeer::Close() {
  closed_ = true;
  spare_ = nullptr;
  ++stream_number_;
  context_.executor.Cancel(std::exchange(timer_, kNoTimer));
  std::lock_guard lock(mutex_);
  if (stream_ != nullptr) stream_->Cancel();
  stream_ = nullptr;
}

void ControlPeer::CloseAsReplaced() {
  Close();
  if (std::exchange(open_, false)) context_.events.OnControlStream(address_.node, false);
}

void ControlPeer::Redial() {
  if (!closed_) MoveTo(NewChannel(address_.host));
}

// Takes `channel` for the pair's, and opens the stream over it.
void ControlPeer::MoveTo(std::shared_ptr<ControlChannel> channel) {
  const bool was_open = std::exchange(open_, false);
  backoff_ = context_.backoff_min;
  std::shared_ptr<PairStream> old;
  {
    std::lock_guard lock(mutex_);
    channel_.swap(channel);
    old = std::move(stream_);
    stream_ = nullptr;
  }
  if (old != nullptr) old->Cancel();
  if (was_open) context_.events.OnControlStream(address_.node, false);
  OpenStream();
}

void ControlPeer::OpenStream() {
  if (closed_) return;
  context_.executor.Cancel(std::exchange(timer_, kNoTimer));
  const uint64_t number = ++stream_number_;
  channel_->WithStub(kForever,
                     [self = shared_from_this(), number](ControlChannel::StubResult stub) {
                       if (!stub.ok()) return self->OnEnded(number, stub.status());
                       self->StartStream(number, *std::move(stub));
                     });
}

void ControlPeer::StartStream(uint64_t number, std::shared_ptr<Stub> stub) {
  if (number != stream_number_ || closed_) return;
  stream_begun_ = MonoTime::clock::now();
  PairStream::Callbacks callbacks;
  // On gRPC's threads: judge there, tell executor 0.
  callbacks.check = [self = shared_from_this()](const control::Welcome& welcome) {
    const NodeIdentity peer = FromProto(welcome.self());
    RETURN_IF_ERROR(CheckReached(self->address_.node, peer.node));
    return CheckPeer(self->context_.self(), peer, ProtocolOf(welcome));
  };
  callbacks.on_open = [self = shared_from_this(), number](const control::Welcome& welcome) {
    const NodeIdentity peer = FromProto(welcome.self());
    self->context_.executor.Post(
        [self, number, start_id = peer.start_id] { self->OnWelcome(number, start_id); });
  };
  callbacks.on_ended = [self = shared_from_this(), number](const absl::Status& reason) {
    self->context_.executor.Post([self, number, reason] { self->OnEnded(number, reason); });
  };
  callbacks.formation_id = [identity = context_.self] { return identity().formation_id; };
  auto stream = std::make_shared<PairStream>(std::move(stub), context_.calls, std::move(callbacks));
  {
    std::lock_guard lock(mutex_);
    stream_ = stream;
  }
  stream->Start(MakeHello(context_.self(), address_.node));
}

void ControlPeer::OnWelcome(uint64_t stream, StartId start_id) {
  if (stream != stream_number_ || closed_) return;
  open_ = true;
  start_id_ = start_id;
  backoff_ = context_.backoff_min;
  last_reason_.clear();
  LogDebug("the control connection to node {} is open", address_.node.value());
  context_.events.OnControlStream(address_.node, true);
}

void ControlPeer::OnEnded(uint64_t stream, const absl::Status& reason) {
  if (stream != stream_number_ || closed_) return;
  const bool was_open = std::exchange(open_, false);
  {
    std::lock_guard lock(mutex_);
    stream_ = nullptr;
  }
  std::string text(reason.message());
  // Every attempt fails alike: one line tells it.
  if (text != last_reason_) {
    LogInfo("no control connection to node {} at {}:{}: {}", address_.node.value(), address_.host,
            address_.control_port, text);
    last_reason_ = std::move(text);
  }
  timer_ = context_.executor.PostAt(MonoTime::clock::now() + backoff_,
                                    [self = shared_from_this()] { self->OpenStream(); });
  backoff_ = std::min(backoff_ * 2, context_.backoff_max);
  if (was_open) context_.events.OnControlStream(address_.node, false);
}

void ControlPeer::Wake(StartId start_id) {
  if (closed_) return;
  // The process that our stream reached is gone, though nobody told us (its address moved).
  if (open_ && start_id != start_id_) return Redial();
  if (open_) return;
  channel_->ResetBackoff();
  if (timer_ != kNoTimer) OpenStream();
}

// Whether the pair should take over a connection that has just reached the process `start_id`.
bool ControlPeer::NeedsChannelTo(StartId start_id) const {
  if (open_) return start_id != start_id_;
  // A stream that has just begun over a live connection is about to open. One that has waited for
  // long on it waits for a peer that is no longer behind it.
  const bool opening = timer_ == kNoTimer && channel_->connected() &&
                       MonoTime::clock::now() - stream_begun_ < context_.backoff_max;
  return !opening;
}

void ControlPeer::Handshake(Duration timeout, HandshakeFn done) {
  auto attempt = std::make_shared<Attempt>();
  attempt->deadline = MonoTime::clock::now() + timeout;
  attempt->done = std::move(done);
  attempt->host = name_timed_out_ && !last_ip_address_.empty() ? last_ip_address_ : address_.host;
  Dial(std::move(attempt));
}

void ControlPeer::Dial(std::shared_ptr<Attempt> attempt) {
  ++attempt->dials;
  const std::shared_ptr<ControlChannel> spare = std::exchange(spare_, nullptr);
  attempt->uses_spare = spare != nullptr && spare->connected();
  // If each lookup of the name outlasts a handshake, only the stream, which has no deadline, finds
  // the first address.
  attempt->uses_stream =
      !attempt->uses_spare && name_timed_out_ && last_ip_address_.empty() && open_;
  if (attempt->uses_stream) {
    attempt->channel = channel_;
  } else if (attempt->uses_spare) {
    attempt->channel = spare;
  } else {
    // With a dial for each attempt, an overloaded peer would finish none of them.
    const auto late = late_dials_.find(attempt->host);
    const bool shares =
        late != late_dials_.end() && MonoTime::clock::now() < late->second.shared_until;
    attempt->channel = shares ? late->second.channel : NewChannel(attempt->host);
  }
  attempt->host = attempt->channel->host();
  attempt->channel->WithStub(attempt->deadline - MonoTime::clock::now(),
                             [self = shared_from_this(), attempt](ControlChannel::StubResult stub) {
                               self->Ask(attempt, std::move(stub));
                             });
}

void ControlPeer::Ask(const std::shared_ptr<Attempt>& attempt, ControlChannel::StubResult stub) {
  if (!stub.ok()) {
    // A failed authentication counts as no response. As a rejection, it would let a stranger at
    // the peer's address stop a broker that is starting.
    const grpc::StatusCode code = absl::IsUnavailable(stub.status())
                                      ? grpc::StatusCode::UNAVAILABLE
                                      : grpc::StatusCode::DEADLINE_EXCEEDED;
    return Finish(attempt, grpc::Status(code, std::string(stub.status().message())));
  }
  attempt->stub = *std::move(stub);
  attempt->context = std::make_unique<grpc::ClientContext>();
  attempt->context->set_deadline(GrpcDeadline(attempt->deadline - MonoTime::clock::now()));
  attempt->hello = MakeHello(context_.self(), address_.node);
  grpc::ClientContext* const context = attempt->context.get();
  if (!context_.calls->Add(context)) {
    return std::move(attempt->done)(HandshakeResult());  // The broker is stopping.
  }
  attempt->stub->async()->Handshake(
      context, &attempt->hello, &attempt->welcome,
      [self = shared_from_this(), attempt, context](grpc::Status status) {
        self->context_.executor.Post([self, attempt, status] { self->Finish(attempt, status); });
        self->context_.calls->Remove(context);
      });
}

void ControlPeer::KeepAsSpare(const std::shared_ptr<ControlChannel>& channel) {
  if (context_.tunnels == nullptr || !(channel->dialling() || channel->connected())) return;
  LateDial& late = late_dials_[channel->host()];
  if (late.channel == channel) return;
  late = {channel, MonoTime::clock::now() + kLateDialSharedFor};
  channel->WithStub(
      kForever, [self = shared_from_this(), channel](const ControlChannel::StubResult& stub) {
        std::erase_if(self->late_dials_,
                      [&](const auto& each) { return each.second.channel == channel; });
        if (stub.ok() && !self->closed_) self->spare_ = channel;
      });
}

void ControlPeer::Finish(std::shared_ptr<Attempt> attempt, const grpc::Status& status) {
  if (spare_ == attempt->channel) spare_ = nullptr;  // This attempt has waited for it and used it.
  HandshakeResult result;
  if (status.ok()) {
    const std::optional<std::string> ip_address = attempt->channel->IpAddressOf(*attempt->context);
    // Replication cannot connect without it, and a handshake that has succeeded is not repeated.
    if (!ip_address) return Finish(std::move(attempt), grpc::Status::CANCELLED);
    result.peer = FromProto(attempt->welcome.self());
    result.stream_port = static_cast<uint16_t>(attempt->welcome.stream_port());
    absl::Status check = CheckReached(address_.node, result.peer.node);
    if (check.ok()) {
      check = CheckPeer(context_.self(), result.peer, ProtocolOf(attempt->welcome));
    }
    result.outcome = check.ok() ? HandshakeOutcome::kDone : HandshakeOutcome::kRejected;
    result.reason = std::string(check.message());
    result.other_cluster = !check.ok() && ErrcOf(check) == Errc::kInconsistentClusterId;
    if (check.ok()) last_ip_address_ = result.ip_address = *ip_address;
    if (check.ok() && !closed_ && NeedsChannelTo(result.peer.start_id)) MoveTo(attempt->channel);
  } else if (status.error_code() == grpc::StatusCode::UNAVAILABLE) {
    const bool refused = absl::StrContains(status.error_message(), "refused");
    // Connected and cut off: the process was just dying. Once more, for a plain answer.
    if (!refused && attempt->dials == 1 && MonoTime::clock::now() < attempt->deadline) {
      return Dial(std::move(attempt));
    }
    result.outcome = refused ? HandshakeOutcome::kRefused : HandshakeOutcome::kTimedOut;
  } else if (status.error_code() != grpc::StatusCode::DEADLINE_EXCEEDED &&
             status.error_code() != grpc::StatusCode::CANCELLED) {
    result.outcome = HandshakeOutcome::kRejected;
    result.reason = status.error_message();
    const Errc errc = ErrcOf(FromGrpcStatus(status));
    result.fenced = errc == Errc::kBrokerIdNotRegistered;
    result.other_cluster = errc == Errc::kInconsistentClusterId;
  }
  if (status.error_code() == grpc::StatusCode::DEADLINE_EXCEEDED && !attempt->uses_spare &&
      !attempt->uses_stream) {
    KeepAsSpare(attempt->channel);
  }
  const bool by_name = attempt->host == address_.host;
  name_timed_out_ =
      by_name && !attempt->uses_stream && result.outcome == HandshakeOutcome::kTimedOut;
  // A failure at the last address says nothing about a peer that may have moved.
  if (!by_name && result.outcome != HandshakeOutcome::kDone) result = HandshakeResult();
  std::move(attempt->done)(std::move(result));
}

}  // namespace garam
