#include "broker/cluster_metrics/collector.h"

#include <utility>

#include "broker/cluster_metrics/local_report.h"

namespace garam {
namespace {

// A broker that takes longer to respond is omitted.
constexpr Duration kResponseTimeout = Millis(1000);
// How long a record's timestamp is cached. Retention may delete the record in the meantime.
constexpr Duration kTimestampCacheTime = std::chrono::seconds(60);

}  // namespace

void ClusterMetricsCollector::HandleRequest(MetricsRequest request, MetricsDone done) {
  const std::shared_ptr<const MetadataImage> image = env_.image();
  const auto is_chosen = [this, image](RaftGroupId partition) {
    return ServingBroker(*image, partition) == env_.self;
  };
  ReportLocalMetrics(env_.executors, env_.partitions, image, is_chosen, std::move(request),
                     std::move(done));
}

NodeId ClusterMetricsCollector::ServingBroker(const MetadataImage& image,
                                              RaftGroupId partition) const {
  const GroupPlace* const place = image.FindGroup(partition);
  return place == nullptr ? kNoNode : env_.state_of(*place->topic, place->partition).serving();
}

// Calls `done` when all brokers have responded or the timeout has expired.
void ClusterMetricsCollector::SendRequests(const Requests& requests,
                                           absl::AnyInvocable<void(Responses) &&> done) {
  struct Pending {
    absl::AnyInvocable<void(Responses) &&> done;
    size_t missing;
    Responses responses{};
    TimerId timer = kNoTimer;
  };
  const auto pending = std::make_shared<Pending>(Pending{std::move(done), requests.size()});
  const auto finish = [pending] {
    if (pending->done != nullptr) {
      std::exchange(pending->done, nullptr)(std::move(pending->responses));
    }
  };
  if (requests.empty()) return finish();
  pending->timer = home().PostAt(env_.clock.Mono() + kResponseTimeout, finish);
  for (const auto& [node, request] : requests) {
    MetricsDone on_response = [this, pending, finish,
                               node](absl::StatusOr<MetricsResponse> response) {
      if (response.ok()) pending->responses[node] = *std::move(response);
      if (--pending->missing > 0) return;
      home().Cancel(pending->timer);
      finish();
    };
    if (node == env_.self) {
      HandleRequest(request, std::move(on_response));
    } else {
      env_.control.RequestMetrics(node, request, std::move(on_response));
    }
  }
}

// Builds the requests to the partition leaders, with one position for each distinct committed
// offset or start offset. Drops the cached results for all other offsets.
ClusterMetricsCollector::Requests ClusterMetricsCollector::LagRequestsFor(
    const BrokerReport& report) {
  const MonoTime now = env_.clock.Mono();
  Requests requests;
  UnreadMap current;
  const std::shared_ptr<const MetadataImage> image = env_.image();
  const auto add = [&](RaftGroupId partition, Offset offset) {
    const auto [entry, added] = current.try_emplace(std::pair(partition, offset));
    if (!added) return;
    CachedUnread& cached = entry->second;
    if (const auto before = unread_.find(entry->first); before != unread_.end()) {
      cached = before->second;
    }
    const bool timed = cached.unread.timestamp_ms < 0 ||
                       cached.unread.timestamp_ms == kNoUnreadRecord ||
                       now - cached.looked_up_at > kTimestampCacheTime;
    const NodeId leader = ServingBroker(*image, partition);
    if (leader != kNoNode) requests[leader].positions.push_back({partition, offset, timed});
  };
  for (const GroupReport& group : report.groups) {
    for (const auto& [partition, offset] : group.committed) add(partition, offset);
    for (const RaftGroupId partition : group.uncommitted) add(partition, kUncommitted);
  }
  for (const ShareGroupReport& group : report.share_groups) {
    for (const auto& progress : group.partitions) add(progress.partition, progress.start);
  }
  unread_ = std::move(current);
  return requests;
}

void ClusterMetricsCollector::UpdateUnread(const Requests& requests, const Responses& responses) {
  const MonoTime now = env_.clock.Mono();
  for (const auto& [node, response] : responses) {
    const std::vector<MetricsRequest::Position>& positions = requests.at(node).positions;
    if (response.unread.size() != positions.size()) continue;
    for (size_t i = 0; i < positions.size(); ++i) {
      const auto cached = unread_.find({positions[i].partition, positions[i].offset});
      if (cached == unread_.end() || response.unread[i].end < Offset(0)) continue;
      cached->second.unread.end = response.unread[i].end;
      cached->second.unread.start = response.unread[i].start;
      int64_t& timestamp_ms = cached->second.unread.timestamp_ms;
      // A known timestamp stays if the record cannot be read now.
      const bool is_kept = response.unread[i].timestamp_ms < 0 && timestamp_ms != kNoUnreadRecord;
      if (!positions[i].timed || is_kept) continue;
      timestamp_ms = response.unread[i].timestamp_ms;
      cached->second.looked_up_at = now;
    }
  }
}

void ClusterMetricsCollector::GatherOwn(Metrics::Gathered done) {
  home().Post([this, done = std::move(done)]() mutable {
    // Read the committed offsets before the high watermarks, so that no group appears to be ahead
    // of its partition.
    HandleRequest({.report = true}, [this, done = std::move(done)](
                                        absl::StatusOr<MetricsResponse> local) mutable {
      Requests requests = LagRequestsFor(local->report);
      SendRequests(requests, [this, requests, report = std::move(local->report),
                              done = std::move(done)](const Responses& responses) mutable {
        UpdateUnread(requests, responses);
        std::move(done)([view = View(), self = env_.self, report = std::move(report),
                         unread = unread_, now_ms = env_.clock.WallMs()](MetricSink& sink) {
          WritePartitions(view, self, report.led, sink);
          WriteGroups(*view.image, report, unread, now_ms, sink);
          WriteShareGroups(*view.image, report.share_groups, unread, now_ms, sink);
          WriteUncommittedLag(*view.image, report, unread, now_ms, sink);
          WriteTransactions(report, now_ms, sink);
        });
      });
    });
  });
}

void ClusterMetricsCollector::GatherCluster(Metrics::Gathered done) {
  home().Post([this, done = std::move(done)]() mutable {
    Requests requests;
    for (NodeId node : env_.live_brokers()) requests[node].report = true;
    SendRequests(requests, [this, done = std::move(done)](Responses responses) mutable {
      std::move(done)([view = View(), responses = std::move(responses)](MetricSink& sink) {
        WriteCluster(view, responses, sink);
      });
    });
  });
}

}  // namespace garam
