// The heartbeat and metadata threads of a ShareConsumer.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "client/share/share_consumer_state.h"
#include "proto/kafka/share_group_heartbeat.h"

namespace garam::client {
namespace {

using kafka::ErrorCode;

// After this time, a heartbeat or a metadata request goes to another broker.
constexpr milliseconds kControlTimeoutMax{5'000};
// A fetch that is this late suggests that its broker has stopped and has been replaced.
constexpr milliseconds kFetchOverdueAfter{1'000};
constexpr int32_t kLeavingMemberEpoch = -1;

// A client of one broker at a time, among the bootstrap servers and those in the metadata.
class RotatingClient {
 public:
  explicit RotatingClient(ShareConsumerState& state) {
    Use(state, state.settings.client.bootstrap);
  }

  Client& get() { return *client_; }

  // Changes to the next broker.
  void Rotate(ShareConsumerState& state) ABSL_EXCLUSIVE_LOCKS_REQUIRED(state.mutex) {
    const std::vector<Endpoint>& bootstrap = state.settings.client.bootstrap;
    std::set<Endpoint> all(bootstrap.begin(), bootstrap.end());
    for (const auto& [id, endpoint] : state.routes.brokers()) all.insert(endpoint);
    if (all.size() == 1) return;
    std::vector<Endpoint> order;
    std::ranges::rotate_copy(all, all.upper_bound(client_->settings().bootstrap.front()),
                             std::back_inserter(order));
    Use(state, std::move(order));
  }

 private:
  void Use(ShareConsumerState& state, std::vector<Endpoint> brokers) {
    client_ = state.ClientOf(std::move(brokers),
                             std::min(state.settings.client.request_timeout, kControlTimeoutMax));
  }

  std::unique_ptr<Client> client_;
};

class ShareHeartbeats {
 public:
  explicit ShareHeartbeats(ShareConsumerState& state)
      : state_(state),
        client_(state),
        retry_(state.settings.client.retry_backoff),
        unassigned_(milliseconds(INT32_MAX)) {}

  void Run() {
    MutexLock lock(state_.mutex);
    // The first metadata request may create the topics.
    state_.control_changed.wait(lock.native(),
                                [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex) {
                                  return state_.is_ending() || !state_.routes.brokers().empty();
                                });
    while (!state_.is_ending()) {
      lock.Unlock();
      const absl::StatusOr<kafka::ShareGroupHeartbeatResponse> response = Send(epoch_);
      lock.Lock();
      const milliseconds pause = response.ok() ? Apply(*response) : OnError(response.status());
      state_.control_changed.wait_for(
          lock.native(), pause,
          [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex) { return state_.is_ending(); });
    }
    lock.Unlock();
    // If this fails, the member's session expires.
    if (epoch_ > 0) Send(kLeavingMemberEpoch).IgnoreError();
  }

 private:
  absl::StatusOr<kafka::ShareGroupHeartbeatResponse> Send(int32_t epoch) {
    const ShareConsumerSettings& settings = state_.settings;
    kafka::ShareGroupHeartbeatRequest request;
    request.group_id = settings.group;
    request.member_id = state_.member;
    request.member_epoch = epoch;
    if (sends_all_fields_) {
      if (!settings.rack.empty()) request.rack_id = settings.rack;
      request.subscribed_topic_names.emplace(state_.topics.begin(), state_.topics.end());
    }
    return client_.get().Send<kafka::ShareGroupHeartbeatResponse>(Target::Group(settings.group),
                                                                  request);
  }

  // These return the time until the next heartbeat.
  milliseconds Apply(const kafka::ShareGroupHeartbeatResponse& response)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex) {
    epoch_ = response.member_epoch;
    sends_all_fields_ = false;
    retry_.Reset();
    if (response.assignment) {
      ShareRoutes::Partitions partitions;
      for (const auto& topic : response.assignment->topic_partitions) {
        for (const int32_t index : topic.partitions) partitions.insert({topic.topic_id, index});
      }
      Assign(std::move(partitions));
    }
    const milliseconds interval(std::max(1, response.heartbeat_interval_ms));
    if (is_assigned_) return interval;
    // The coordinator may assign a partition only after it has initialized its state.
    return std::min(interval, unassigned_.Next());
  }

  milliseconds OnError(const absl::Status& status) ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex) {
    const ErrorCode code = CodeOf(status);
    // The lost response may have had an assignment. A complete request gets it again.
    sends_all_fields_ = true;
    if (epoch_ > 0 &&
        (code == ErrorCode::kFencedMemberEpoch || code == ErrorCode::kUnknownMemberId ||
         code == ErrorCode::kGroupIdNotFound)) {
      epoch_ = 0;
      Assign({});
    } else if (kafka::IsRetriable(code)) {
      client_.Rotate(state_);
    } else {
      state_.Fail(status);
    }
    return retry_.Next();
  }

  void Assign(ShareRoutes::Partitions partitions) ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex) {
    is_assigned_ = !partitions.empty();
    if (is_assigned_) unassigned_.Reset();
    if (is_assigned_ && !state_.first_assigned) state_.first_assigned = state_.network.Now();
    state_.routes.Assign(std::move(partitions));
    state_.Reroute();
  }

  ShareConsumerState& state_;
  RotatingClient client_;
  ShareBackoff retry_;
  ShareBackoff unassigned_;
  int32_t epoch_ = 0;
  bool sends_all_fields_ = true;
  bool is_assigned_ = false;
};

bool HasOverdueFetch(const ShareConsumerState& state) ABSL_EXCLUSIVE_LOCKS_REQUIRED(state.mutex) {
  const Time limit =
      state.network.Now() - milliseconds(state.settings.fetch_wait_ms) - kFetchOverdueAfter;
  return std::ranges::any_of(state.leaders, [limit](const auto& each) {
    return each.second.waiting_since && *each.second.waiting_since < limit;
  });
}

void ApplyShareMetadata(const kafka::MetadataResponse& metadata, ShareConsumerState& state)
    ABSL_EXCLUSIVE_LOCKS_REQUIRED(state.mutex) {
  for (const auto& topic : metadata.topics) {
    const std::string name = topic.name.value_or("");
    if (topic.error_code == ErrorCode::kTopicAuthorizationFailed) {
      state.Fail(TopicAuthorizationError(name));
    } else if (topic.error_code == ErrorCode::kInvalidTopicException) {
      state.Fail(InvalidTopicError(name));
    } else if (topic.error_code == ErrorCode::kUnknownTopicOrPartition) {
      state.Warn(fmt::format("The topic {} does not exist yet.", name));
    }
  }
  state.routes.Learn(metadata);
  state.Reroute();
  if (state.routes.brokers().empty()) state.RequestMetadata();
  state.control_changed.notify_all();
}

}  // namespace

void RunShareHeartbeats(ShareConsumerState& state) { ShareHeartbeats(state).Run(); }

void RunShareMetadata(ShareConsumerState& state) {
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = state.settings.creates_topics;
  for (const std::string& topic : state.topics) request.topics->push_back({{}, topic});
  RotatingClient client(state);
  ShareBackoff backoff(state.settings.client.retry_backoff);
  const auto is_ending = [&state]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(state.mutex) {
    return state.is_ending();
  };
  MutexLock lock(state.mutex);
  while (!is_ending()) {
    if (!state.needs_metadata && !HasOverdueFetch(state)) {
      const auto waited = state.control_changed.wait_for(lock.native(), kFetchOverdueAfter);
      if (waited == std::cv_status::timeout) backoff.Reset();
      continue;
    }
    state.needs_metadata = false;
    lock.Unlock();
    const auto metadata = client.get().Send<kafka::MetadataResponse>(Target::Any(), request);
    lock.Lock();
    if (metadata.ok()) {
      ApplyShareMetadata(*metadata, state);
    } else if (kafka::IsRetriable(CodeOf(metadata.status()))) {
      state.needs_metadata = true;
    } else {
      state.Fail(metadata.status());
    }
    state.control_changed.wait_for(lock.native(), backoff.Next(), is_ending);
    // If the response did not help, this broker's metadata may be stale.
    if (state.needs_metadata || HasOverdueFetch(state)) client.Rotate(state);
  }
}

}  // namespace garam::client
