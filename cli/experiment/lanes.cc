#include "cli/experiment/lanes.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace garam::experiment {
namespace {

constexpr int64_t kRetryNs = 2 * kNsPerMs;
// An answer so late that the leader may be gone without a word.
constexpr int64_t kStuckNs = 150 * kNsPerMs;
constexpr int64_t kMetadataEveryNs = 10 * kNsPerMs;
// For the first answer. On a busy machine it takes longer than that, so the next one gets twice as
// long, and so on.
constexpr int64_t kMetadataTimeoutNs = 100 * kNsPerMs;
constexpr int64_t kMetadataTimeoutMostNs = 3'000 * kNsPerMs;
constexpr int64_t kMetadataCookie = -1;
// More of them in a row send the lane in circles.
constexpr int kHopsAtOnce = 8;

}  // namespace

Lanes::Lanes(Poller& poller, std::string topic, const ClusterState& state, int64_t patience_ns)
    : poller_(poller),
      topic_(std::move(topic)),
      patience_ns_(patience_ns),
      brokers_(state.brokers),
      partitions_(state.Find(topic_)->partitions),
      metadata_timeout_ns_(kMetadataTimeoutNs) {}

Lanes::~Lanes() {
  for (auto& lane : lanes_) {
    if (lane->waiting > 0) lane->cargo->OnGivenUp(NowNs());
  }
}

size_t Lanes::Add(int32_t partition, RequestSource& cargo) {
  auto lane = std::make_unique<Lane>();
  lane->cargo = &cargo;
  lane->partition = partition;
  if (partition == kAnyBroker) {
    for (const auto& [node, endpoint] : brokers_) lane->replicas.push_back(node);
    lane->leader.broker = lane->replicas.front();
  } else {
    const PartitionState& state = partitions_[static_cast<size_t>(partition)];
    lane->replicas = state.replicas;
    lane->leader = {state.leader, state.leader_epoch};
  }
  lanes_.push_back(std::move(lane));
  return lanes_.size() - 1;
}

void Lanes::Watch(int64_t every_ns, Seen seen) {
  watch_every_ns_ = every_ns;
  seen_ = std::move(seen);
}

void Lanes::LookElsewhereThan(int32_t broker) {
  avoided_ = broker;
  if (metadata_ != nullptr && metadata_->node() == broker) DropMetadata();
}

void Lanes::Turn(int64_t until_ns) {
  const int64_t now = NowNs();
  int64_t wake = until_ns;
  for (size_t i = 0; i < lanes_.size(); ++i) wake = std::min(wake, SendDue(i, now));
  if (now >= look_ns()) Look(now);
  poller_.RunOnce(std::min(wake, look_ns()));
}

int64_t Lanes::SendDue(size_t number, int64_t now_ns) {
  Lane& lane = *lanes_[number];
  int64_t stuck = RequestSource::kNever;
  if (lane.waiting > 0) {
    stuck = lane.waiting_since_ns + (patience_ns_ > 0 ? patience_ns_ : kStuckNs);
    if (now_ns >= stuck) return OnStuck(lane, now_ns);
    if (lane.waiting == lane.cargo->window()) return stuck;
  }
  const int64_t due = std::max(lane.not_before_ns, lane.cargo->due_ns());
  if (now_ns < due) return std::min(due, stuck);
  if (!Connect(lane)) {
    is_metadata_wanted_ = true;
    MoveToNextReplica(lane, now_ns + kRetryNs);
    return lane.not_before_ns;
  }
  if (lane.waiting++ == 0) lane.waiting_since_ns = now_ns;
  lane.connection->SendOwned(lane.cargo->Request(lane.leader, now_ns),
                             static_cast<int64_t>(number));
  return SendDue(number, now_ns);
}

int64_t Lanes::OnStuck(Lane& lane, int64_t now_ns) {
  if (lane.partition == kAnyBroker) {
    MoveToNextReplica(lane, now_ns);
    return now_ns;
  }
  is_metadata_wanted_ = true;
  if (patience_ns_ == 0) return now_ns + kMetadataEveryNs;
  Drop(lane);
  return now_ns;
}

bool Lanes::Connect(Lane& lane) {
  if (lane.connection != nullptr && lane.connection->node() == lane.leader.broker) return true;
  Drop(lane);
  const auto broker = brokers_.find(lane.leader.broker);
  if (broker == brokers_.end()) return false;
  absl::StatusOr<std::unique_ptr<Connection>> opened =
      Connection::Open(poller_, broker->second, this);
  if (opened.ok()) lane.connection = *std::move(opened);
  return lane.connection != nullptr;
}

void Lanes::Drop(Lane& lane) {
  lane.was_answered = false;
  if (std::exchange(lane.waiting, 0) > 0) lane.cargo->OnGivenUp(NowNs());
  if (lane.connection == nullptr) return;
  lane.connection->Abandon();
  poller_.Retire(std::move(lane.connection));
}

void Lanes::MoveTo(Lane& lane, int32_t broker, int32_t epoch, int64_t not_before_ns) {
  if (broker != lane.leader.broker) {
    Drop(lane);
    lane.leader.broker = broker;
  }
  lane.leader.epoch = std::max(lane.leader.epoch, epoch);
  lane.not_before_ns = not_before_ns;
  lane.was_refused = false;
}

void Lanes::MoveToNextReplica(Lane& lane, int64_t not_before_ns) {
  if (lane.replicas.empty()) return;
  const auto at = std::find(lane.replicas.begin(), lane.replicas.end(), lane.leader.broker);
  const auto next = at == lane.replicas.end() || std::next(at) == lane.replicas.end()
                        ? lane.replicas.begin()
                        : std::next(at);
  MoveTo(lane, *next, lane.leader.epoch, not_before_ns);
}

void Lanes::OnAnswer(Connection& connection, int64_t cookie, std::string_view body) {
  const int64_t now = NowNs();
  if (cookie == kMetadataCookie) {
    is_metadata_waiting_ = false;
    metadata_timeout_ns_ = kMetadataTimeoutNs;
    const absl::StatusOr<ClusterState> state = ParseMetadata(body);
    if (state.ok()) OnMetadata(*state, now);
    return;
  }
  Lane& lane = *lanes_[static_cast<size_t>(cookie)];
  if (lane.connection.get() != &connection) return;
  --lane.waiting;
  lane.waiting_since_ns = now;
  lane.was_answered = true;
  const Verdict verdict = lane.cargo->OnAnswer(body, now);
  if (!verdict.is_accepted) return OnRefused(lane, verdict, now);
  lane.hops = 0;
  lane.was_refused = false;
}

void Lanes::OnRefused(Lane& lane, const Verdict& verdict, int64_t now_ns) {
  for (const Endpoint& endpoint : verdict.endpoints) brokers_[endpoint.node] = endpoint;
  if (lane.partition == kAnyBroker) return MoveToNextReplica(lane, now_ns + kRetryNs);
  if (verdict.leader >= 0 && verdict.leader != lane.leader.broker &&
      verdict.epoch >= lane.leader.epoch) {
    const int64_t not_before = ++lane.hops > kHopsAtOnce ? now_ns + kRetryNs : now_ns;
    return MoveTo(lane, verdict.leader, verdict.epoch, not_before);
  }
  is_metadata_wanted_ = true;
  lane.was_refused = true;
  lane.not_before_ns = now_ns + kRetryNs;
}

void Lanes::OnClosed(Connection& connection) {
  if (&connection == metadata_.get()) return DropMetadata();
  for (auto& lane : lanes_) {
    if (lane->connection.get() != &connection) continue;
    // Who never answered is not there at all: no need to hurry round.
    const int64_t pause = lane->was_answered ? 0 : kRetryNs;
    Drop(*lane);
    is_metadata_wanted_ = true;
    MoveToNextReplica(*lane, NowNs() + pause);
  }
}

int64_t Lanes::look_ns() const {
  if (is_metadata_waiting_) return metadata_asked_ns_ + metadata_timeout_ns_;
  if (is_metadata_wanted_) return metadata_asked_ns_ + std::min(kMetadataEveryNs, watch_every_ns_);
  return watch_every_ns_ == RequestSource::kNever ? RequestSource::kNever
                                                  : metadata_asked_ns_ + watch_every_ns_;
}

void Lanes::Look(int64_t now_ns) {
  if (is_metadata_waiting_) {
    DropMetadata();
    metadata_timeout_ns_ = std::min(2 * metadata_timeout_ns_, kMetadataTimeoutMostNs);
  }
  metadata_asked_ns_ = now_ns;
  for (size_t tries = 0; metadata_ == nullptr && tries < brokers_.size(); ++tries) {
    const auto broker = std::next(brokers_.begin(),
                                  static_cast<std::ptrdiff_t>(metadata_turn_++ % brokers_.size()));
    if (broker->first == avoided_) continue;
    absl::StatusOr<std::unique_ptr<Connection>> opened =
        Connection::Open(poller_, broker->second, this);
    if (opened.ok()) metadata_ = *std::move(opened);
  }
  if (metadata_ == nullptr) return;
  is_metadata_waiting_ = true;
  metadata_->SendOwned(MetadataRequest(topic_), kMetadataCookie);
}

void Lanes::OnMetadata(const ClusterState& state, int64_t now_ns) {
  is_metadata_wanted_ = false;
  for (const auto& [node, endpoint] : state.brokers) brokers_[node] = endpoint;
  if (seen_) seen_(state, now_ns);
  const TopicState* const topic = state.Find(topic_);
  if (topic == nullptr) return;
  for (const PartitionState& partition : topic->partitions) {
    for (auto& lane : lanes_) {
      if (lane->partition != partition.index || partition.leader < 0) continue;
      if (patience_ns_ > 0 && lane->waiting > 0) continue;
      // An answer may be older than what the lane knows. Who was refused without a hint has only
      // guessed where to go.
      const bool is_news = partition.leader_epoch > lane->leader.epoch ||
                           (lane->was_refused && partition.leader_epoch == lane->leader.epoch);
      if (is_news) MoveTo(*lane, partition.leader, partition.leader_epoch, now_ns);
    }
  }
}

void Lanes::DropMetadata() {
  is_metadata_waiting_ = false;
  if (metadata_ == nullptr) return;
  metadata_->Abandon();
  poller_.Retire(std::move(metadata_));
}

}  // namespace garam::experiment
