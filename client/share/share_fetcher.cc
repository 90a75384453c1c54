// The thread of a ShareConsumer that fetches from one broker.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "client/share/share_consumer_state.h"

namespace garam::client {
namespace {

using kafka::ErrorCode;

bool IsFatalForShareFetch(const absl::Status& status) {
  const ErrorCode code = CodeOf(status);
  return IsAuthenticationError(status) || code == ErrorCode::kGroupAuthorizationFailed ||
         code == ErrorCode::kTopicAuthorizationFailed || code == ErrorCode::kUnsupportedVersion ||
         code == ErrorCode::kInvalidRequest;
}

absl::Status AcknowledgeErrorOf(const kafka::ShareFetchResponse::PartitionData& partition) {
  return KafkaError(partition.acknowledge_error_code,
                    partition.acknowledge_error_message.value_or(""));
}

absl::Status AcknowledgeErrorOf(const kafka::ShareAcknowledgeResponse::PartitionData& partition) {
  return ErrorOf(partition);
}

ShareLeader& LeaderOf(ShareConsumerState& state, int32_t broker) {
  const MutexLock lock(state.mutex);
  return state.leaders.at(broker);
}

// It holds the mutex, except while it waits.
class ShareFetcher {
 public:
  ShareFetcher(ShareConsumerState& state, int32_t broker)
      : state_(state),
        leader_(LeaderOf(state, broker)),
        session_(state.settings, state.member),
        backoff_(state.settings.client.retry_backoff),
        call_{.broker = broker} {}

  void Run() {
    MutexLock lock(state_.mutex);
    while (true) {
      leader_.changed.wait(lock.native(), [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex) {
        return state_.is_closing || HasWork();
      });
      if (state_.is_closing) break;
      needs_pause_ = false;
      SendNext();
      NotifyApplication();
      if (!needs_pause_) {
        backoff_.Reset();
        continue;
      }
      state_.RequestMetadata();
      // Acknowledgements and other partitions do not wait for the one that has failed.
      if (leader_.deliveries == 0) leader_.changed.wait_for(lock.native(), backoff_.Next());
    }
    if (session_.is_open()) CloseSession();
  }

 private:
  // No request is sent while the application has records of this broker, so the session that
  // acquired them is still open when their acknowledgements arrive.
  bool HasWork() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex) {
    return state_.failure.ok() && leader_.deliveries == 0 &&
           (!leader_.partitions.empty() || session_.is_open());
  }

  // The application would otherwise wake up only to wait for the mutex.
  void NotifyApplication() ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex) {
    state_.mutex.Unlock();
    state_.application_changed.notify_all();
    state_.mutex.Lock();
  }

  void SendNext() ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex) {
    if (leader_.partitions.empty()) return CloseSession();
    ShareAcknowledgements acknowledgements = std::exchange(leader_.acknowledgements, {});
    // A fetch would acquire more records of a partition that is no longer assigned.
    const bool can_fetch = std::ranges::all_of(acknowledgements, [this](const auto& each) {
      return leader_.partitions.contains(each.first);
    });
    if (!can_fetch) {
      Send<kafka::ShareAcknowledgeResponse>(session_.Acknowledge(acknowledgements),
                                            acknowledgements);
      return;
    }
    std::optional<kafka::ShareFetchResponse> response = Send<kafka::ShareFetchResponse>(
        session_.Fetch(leader_.partitions, acknowledgements), acknowledgements);
    if (!response) return;
    for (auto& topic : response->responses) {
      for (auto& partition : topic.partitions) Deliver(topic.topic_id, partition);
    }
  }

  void CloseSession() ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex) {
    ShareAcknowledgements acknowledgements = std::exchange(leader_.acknowledgements, {});
    Send<kafka::ShareAcknowledgeResponse>(session_.Close(acknowledgements), acknowledgements);
  }

  // Sends `request` once, and reports the results of its `acknowledgements`.
  template <class Response, class Request>
  std::optional<Response> Send(const Request& request, ShareAcknowledgements& acknowledgements)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex) {
    const ShareConsumerSettings& settings = state_.settings;
    if (client_ == nullptr) {
      client_ =
          state_.ClientOf({state_.routes.brokers().at(call_.broker)},
                          settings.client.request_timeout + milliseconds(settings.fetch_wait_ms));
    }
    call_.session = session_.number();
    leader_.waiting_since = call_.sent = state_.network.Now();
    state_.mutex.Unlock();
    absl::StatusOr<Response> response = client_->Send<Response>(Target::Any(), request);
    call_.ended = state_.network.Now();
    state_.mutex.Lock();
    leader_.waiting_since.reset();
    if (!response.ok()) {
      OnSessionError(response.status(), acknowledgements);
      return std::nullopt;
    }
    for (const auto& topic : response->responses) {
      for (const auto& partition : topic.partitions) {
        const SharePartitionId id{topic.topic_id, partition.partition_index};
        FollowHint(id, partition.current_leader, response->node_endpoints);
        if (auto sent = acknowledgements.extract(id)) {
          Report(id, std::move(sent.mapped()), AcknowledgeErrorOf(partition));
        }
      }
    }
    for (auto& [id, ranges] : acknowledgements) Report(id, std::move(ranges), IncompleteResponse());
    return *std::move(response);
  }

  void OnSessionError(absl::Status status, ShareAcknowledgements& acknowledgements)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex) {
    if (CodeOf(status) == ErrorCode::kRequestTimedOut) {
      // Client reports a lost connection in this way too.
      status = KafkaError(ErrorCode::kNetworkException,
                          fmt::format("Broker {} did not respond.", call_.broker));
    }
    for (auto& [id, ranges] : acknowledgements) Report(id, std::move(ranges), status);
    // Closing the connection makes the broker release the records of the session.
    client_.reset();
    session_.Reset();
    OnFetchError(status);
  }

  void OnFetchError(const absl::Status& status) ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex) {
    needs_pause_ = true;
    const ErrorCode code = CodeOf(status);
    if (IsFatalForShareFetch(status)) {
      state_.Fail(status);
    } else if (!kafka::IsRetriable(code) || code == ErrorCode::kShareSessionLimitReached) {
      state_.Warn(fmt::format("A fetch from broker {} failed with {}, and will be retried.",
                              call_.broker, kafka::ErrorCodeName(code)));
    }
  }

  // A response has endpoints only for the leaders that it refers the client to.
  template <class Hint, class Node>
  void FollowHint(const SharePartitionId& id, const Hint& hint, const std::vector<Node>& nodes)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex) {
    const auto node = std::ranges::find(nodes, hint.leader_id, &Node::node_id);
    if (node == nodes.end() || hint.leader_epoch <= 0) return;
    state_.routes.LearnBroker(node->node_id, node->host, node->port);
    state_.routes.LearnLeader(id, hint.leader_id, hint.leader_epoch);
    state_.Reroute();
  }

  void Report(const SharePartitionId& id, std::vector<AcknowledgedRange> ranges,
              absl::Status status) ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex) {
    state_.results.push_back({.partition = {state_.routes.NameOf(id.topic_id), id.partition},
                              .ranges = std::move(ranges),
                              .call = call_,
                              .status = std::move(status)});
  }

  void Deliver(const TopicId& topic_id, kafka::ShareFetchResponse::PartitionData& partition)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex) {
    const std::string topic = state_.routes.NameOf(topic_id);
    if (partition.error_code == ErrorCode::kTopicAuthorizationFailed) {
      return OnFetchError(TopicAuthorizationError(topic));
    }
    if (partition.error_code != ErrorCode::kNone) return OnFetchError(ErrorOf(partition));
    if (partition.acquired_records.empty()) return;
    std::ranges::sort(partition.acquired_records, {},
                      &kafka::ShareFetchResponse::AcquiredRecords::first_offset);
    ++leader_.deliveries;
    state_.deliveries.push_back({.topic = topic,
                                 .id = {topic_id, partition.partition_index},
                                 .call = call_,
                                 .batches = partition.records.Joined(),
                                 .checks_crcs = state_.settings.checks_crcs,
                                 .acquired = std::move(partition.acquired_records)});
  }

  ShareConsumerState& state_;
  ShareLeader& leader_;
  ShareSession session_;
  ShareBackoff backoff_;
  ShareCall call_;
  std::unique_ptr<Client> client_;
  bool needs_pause_ = false;
};

}  // namespace

void RunShareFetches(ShareConsumerState& state, int32_t broker) {
  ShareFetcher(state, broker).Run();
}

}  // namespace garam::client
