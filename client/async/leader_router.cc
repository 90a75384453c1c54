#include "client/async/leader_router.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace garam::async {
namespace {

constexpr int64_t kRetryNs = 2 * kNsPerMs;
// Without a response for this long, the leader may have failed silently.
constexpr int64_t kStuckNs = 150 * kNsPerMs;
constexpr int64_t kMetadataEveryNs = 10 * kNsPerMs;
// The initial timeout of a metadata request. It doubles after each timeout, because a busy machine
// can take longer.
constexpr int64_t kMetadataTimeoutNs = 100 * kNsPerMs;
constexpr int64_t kMetadataTimeoutMaxNs = 3'000 * kNsPerMs;
constexpr int64_t kMetadataCookie = -1;
// After this many consecutive hints the channel may be in a loop, so it backs off.
constexpr int kImmediateHopsMax = 8;

}  // namespace

bool FollowsHint(const Leader& current, const Leader& hint) {
  if (hint.broker < 0) return false;
  return hint.epoch > current.epoch ||
         (hint.epoch == current.epoch && hint.broker != current.broker);
}

bool FollowsMetadata(const Leader& current, const Leader& named, bool is_in_doubt) {
  if (named.broker < 0) return false;
  return named.epoch > current.epoch || (named.epoch == current.epoch && is_in_doubt);
}

LeaderRouter::LeaderRouter(Poller& poller, std::string topic, const ClusterState& state,
                           int64_t timeout_ns)
    : poller_(poller),
      topic_(std::move(topic)),
      timeout_ns_(timeout_ns),
      brokers_(state.brokers),
      security_(brokers_.empty() ? nullptr : brokers_.begin()->second.security),
      partitions_(state.Find(topic_)->partitions),
      metadata_timeout_ns_(kMetadataTimeoutNs) {}

LeaderRouter::~LeaderRouter() {
  for (auto& channel : channels_) {
    if (channel->in_flight > 0) channel->source->OnAbandoned(NowNs());
  }
}

size_t LeaderRouter::Add(int32_t partition, RequestSource& source) {
  auto channel = std::make_unique<Channel>();
  channel->source = &source;
  channel->partition = partition;
  if (partition == kAnyBroker) {
    for (const auto& [node, endpoint] : brokers_) channel->replicas.push_back(node);
    channel->leader.broker = channel->replicas.front();
  } else {
    const PartitionState& state = partitions_[static_cast<size_t>(partition)];
    channel->replicas = state.replicas;
    channel->leader = {state.leader, state.leader_epoch};
  }
  channels_.push_back(std::move(channel));
  return channels_.size() - 1;
}

void LeaderRouter::Watch(int64_t every_ns, MetadataCallback on_metadata) {
  watch_every_ns_ = every_ns;
  on_metadata_ = std::move(on_metadata);
}

void LeaderRouter::AvoidForMetadata(std::set<int32_t> brokers) {
  avoided_ = std::move(brokers);
  if (metadata_ != nullptr && avoided_.contains(metadata_->node())) DisconnectMetadata();
}

void LeaderRouter::RunOnce(int64_t until_ns) {
  const int64_t now = NowNs();
  int64_t wake = until_ns;
  for (size_t i = 0; i < channels_.size(); ++i) wake = std::min(wake, SendDue(i, now));
  if (now >= next_refresh_ns()) RefreshMetadata(now);
  poller_.RunOnce(std::min(wake, next_refresh_ns()));
}

int64_t LeaderRouter::SendDue(size_t index, int64_t now_ns) {
  Channel& channel = *channels_[index];
  int64_t stuck = RequestSource::kNever;
  if (channel.in_flight > 0) {
    stuck = channel.waiting_since_ns + (timeout_ns_ > 0 ? timeout_ns_ : kStuckNs);
    if (now_ns >= stuck) return OnStuck(channel, now_ns);
    if (channel.in_flight == channel.source->window()) return stuck;
  }
  const int64_t due = std::max(channel.not_before_ns, channel.source->due_ns());
  if (now_ns < due) return std::min(due, stuck);
  if (!Connect(channel)) {
    is_metadata_wanted_ = true;
    MoveToNextReplica(channel, now_ns + kRetryNs);
    return channel.not_before_ns;
  }
  if (channel.in_flight++ == 0) channel.waiting_since_ns = now_ns;
  channel.connection->SendOwned(channel.source->Request(channel.leader, now_ns),
                                static_cast<int64_t>(index));
  return SendDue(index, now_ns);
}

int64_t LeaderRouter::OnStuck(Channel& channel, int64_t now_ns) {
  if (channel.partition == kAnyBroker) {
    MoveToNextReplica(channel, now_ns);
    return now_ns;
  }
  is_metadata_wanted_ = true;
  channel.is_in_doubt = true;
  if (timeout_ns_ == 0) return now_ns + kMetadataEveryNs;
  Disconnect(channel);
  RefreshElsewhere(channel.leader.broker);
  // The metadata cannot move this channel once its next request is in flight.
  channel.not_before_ns = now_ns + kMetadataTimeoutNs;
  return channel.not_before_ns;
}

bool LeaderRouter::Connect(Channel& channel) {
  if (channel.connection != nullptr && channel.connection->node() == channel.leader.broker)
    return true;
  Disconnect(channel);
  const auto broker = brokers_.find(channel.leader.broker);
  if (broker == brokers_.end()) return false;
  absl::StatusOr<std::unique_ptr<Connection>> opened =
      Connection::Open(poller_, broker->second, this);
  if (opened.ok()) channel.connection = *std::move(opened);
  return channel.connection != nullptr;
}

void LeaderRouter::Disconnect(Channel& channel) {
  channel.has_responded = false;
  if (std::exchange(channel.in_flight, 0) > 0) channel.source->OnAbandoned(NowNs());
  if (channel.connection == nullptr) return;
  channel.connection->Abandon();
  poller_.Retire(std::move(channel.connection));
}

void LeaderRouter::MoveTo(Channel& channel, int32_t broker, int32_t epoch, int64_t not_before_ns) {
  if (broker != channel.leader.broker) {
    Disconnect(channel);
    channel.leader.broker = broker;
  }
  channel.leader.epoch = std::max(channel.leader.epoch, epoch);
  channel.not_before_ns = not_before_ns;
  channel.is_in_doubt = false;
}

void LeaderRouter::MoveToNextReplica(Channel& channel, int64_t not_before_ns) {
  if (channel.replicas.empty()) return;
  const auto at =
      std::find(channel.replicas.begin(), channel.replicas.end(), channel.leader.broker);
  const auto next = at == channel.replicas.end() || std::next(at) == channel.replicas.end()
                        ? channel.replicas.begin()
                        : std::next(at);
  MoveTo(channel, *next, channel.leader.epoch, not_before_ns);
}

void LeaderRouter::OnAnswer(Connection& connection, int64_t cookie, std::string_view body) {
  const int64_t now = NowNs();
  if (cookie == kMetadataCookie) {
    is_metadata_in_flight_ = false;
    metadata_timeout_ns_ = kMetadataTimeoutNs;
    absl::StatusOr<ClusterState> state = ParseMetadata(body);
    if (!state.ok()) return;
    state->SetSecurity(security_);
    return OnMetadata(*state, now);
  }
  Channel& channel = *channels_[static_cast<size_t>(cookie)];
  if (channel.connection.get() != &connection) return;
  --channel.in_flight;
  channel.waiting_since_ns = now;
  channel.has_responded = true;
  const ResponseOutcome outcome = channel.source->OnResponse(body, now);
  if (!outcome.is_accepted) return OnRejected(channel, outcome, now);
  channel.hops = 0;
  channel.is_in_doubt = false;
}

void LeaderRouter::OnRejected(Channel& channel, const ResponseOutcome& outcome, int64_t now_ns) {
  for (const Endpoint& hinted : outcome.endpoints) {
    brokers_[hinted.node] = {hinted.node, hinted.host, hinted.port, security_};
  }
  if (channel.partition == kAnyBroker) return MoveToNextReplica(channel, now_ns + kRetryNs);
  if (FollowsHint(channel.leader, {outcome.leader, outcome.epoch})) {
    const int64_t not_before = ++channel.hops > kImmediateHopsMax ? now_ns + kRetryNs : now_ns;
    return MoveTo(channel, outcome.leader, outcome.epoch, not_before);
  }
  is_metadata_wanted_ = true;
  channel.is_in_doubt = true;
  channel.not_before_ns = now_ns + kRetryNs;
}

void LeaderRouter::OnClosed(Connection& connection) {
  if (&connection == metadata_.get()) return DisconnectMetadata();
  for (auto& channel : channels_) {
    if (channel->connection.get() != &connection) continue;
    // A broker that never responded is probably down. Back off to avoid a busy loop.
    const int64_t pause = channel->has_responded ? 0 : kRetryNs;
    Disconnect(*channel);
    // A broker that may be cut off closes connections to make its clients ask another broker.
    RefreshElsewhere(channel->leader.broker);
    MoveToNextReplica(*channel, NowNs() + pause);
  }
}

int64_t LeaderRouter::next_refresh_ns() const {
  if (is_metadata_in_flight_) return metadata_sent_ns_ + metadata_timeout_ns_;
  if (is_metadata_wanted_) return metadata_sent_ns_ + std::min(kMetadataEveryNs, watch_every_ns_);
  return watch_every_ns_ == RequestSource::kNever ? RequestSource::kNever
                                                  : metadata_sent_ns_ + watch_every_ns_;
}

void LeaderRouter::RefreshMetadata(int64_t now_ns) {
  if (is_metadata_in_flight_) {
    DisconnectMetadata();
    metadata_timeout_ns_ = std::min(2 * metadata_timeout_ns_, kMetadataTimeoutMaxNs);
  }
  metadata_sent_ns_ = now_ns;
  for (size_t tries = 0; metadata_ == nullptr && tries < brokers_.size(); ++tries) {
    const auto broker = std::next(
        brokers_.begin(), static_cast<std::ptrdiff_t>(next_metadata_broker_++ % brokers_.size()));
    if (avoided_.contains(broker->first)) continue;
    absl::StatusOr<std::unique_ptr<Connection>> opened =
        Connection::Open(poller_, broker->second, this);
    if (opened.ok()) metadata_ = *std::move(opened);
  }
  if (metadata_ == nullptr) return;
  is_metadata_in_flight_ = true;
  metadata_->SendOwned(MetadataRequest(topic_), kMetadataCookie);
}

void LeaderRouter::RefreshElsewhere(int32_t broker) {
  is_metadata_wanted_ = true;
  if (metadata_ != nullptr && metadata_->node() == broker) DisconnectMetadata();
}

void LeaderRouter::OnMetadata(const ClusterState& state, int64_t now_ns) {
  is_metadata_wanted_ = false;
  for (const auto& [node, endpoint] : state.brokers) brokers_[node] = endpoint;
  if (on_metadata_) on_metadata_(state, now_ns);
  const TopicState* const topic = state.Find(topic_);
  if (topic == nullptr) return;
  for (const PartitionState& partition : topic->partitions) {
    for (auto& channel : channels_) {
      if (channel->partition != partition.index) continue;
      if (timeout_ns_ > 0 && channel->in_flight > 0) continue;
      const Leader named{partition.leader, partition.leader_epoch};
      if (FollowsMetadata(channel->leader, named, channel->is_in_doubt)) {
        MoveTo(*channel, named.broker, named.epoch, now_ns);
      }
    }
  }
}

void LeaderRouter::DisconnectMetadata() {
  is_metadata_in_flight_ = false;
  if (metadata_ == nullptr) return;
  metadata_->Abandon();
  poller_.Retire(std::move(metadata_));
}

}  // namespace garam::async
