// The state that the threads of a ShareConsumer share. Only its implementation includes this file.
//
// Threads: any.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "client/share/share_consumer.h"
#include "client/share/share_routes.h"
#include "client/share/share_session.h"
#include "common/mutex.h"

namespace garam::client {

// The input of the thread that fetches from one broker.
struct ShareLeader {
  ShareRoutes::Partitions partitions{};
  size_t deliveries = 0;  // Those that the application has not finished.
  ShareAcknowledgements acknowledgements{};
  std::optional<Time> waiting_since{};  // While a request is in flight.
  std::condition_variable changed{};
};

struct ShareConsumerState : std::enable_shared_from_this<ShareConsumerState> {
  ShareConsumerState(ShareConsumerSettings given, std::vector<std::string> subscribed,
                     Network& used);

  void Start(std::function<void(ShareConsumerState&)> run) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex);
  // Applies `routes` to `leaders`, and starts the threads of new leaders.
  void Reroute() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex);
  void RequestMetadata() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex);
  // Passes the acknowledgements of a finished delivery to the thread of its leader.
  // The caller must notify the returned leader.
  ShareLeader& Submit(ShareDelivery& delivery) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex);
  // Reports each text once.
  void Warn(std::string_view text) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex);
  // Makes Poll return `status`.
  void Fail(const absl::Status& status) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex);
  // Wakes all threads.
  void NotifyAll() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex);
  bool is_ending() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) {
    return is_closing || !failure.ok();
  }

  // A client that makes one attempt for each request. Use it without `mutex`.
  std::unique_ptr<Client> ClientOf(std::vector<Endpoint> brokers, milliseconds timeout);

  const ShareConsumerSettings settings;
  const std::vector<std::string> topics;
  const std::string member;
  Network& network;

  mutable Mutex mutex;
  bool is_closing ABSL_GUARDED_BY(mutex) = false;
  absl::Status failure ABSL_GUARDED_BY(mutex);
  std::vector<std::thread> threads ABSL_GUARDED_BY(mutex);
  size_t threads_running ABSL_GUARDED_BY(mutex) = 0;

  ShareRoutes routes ABSL_GUARDED_BY(mutex);
  std::map<int32_t, ShareLeader> leaders ABSL_GUARDED_BY(mutex);
  bool needs_metadata ABSL_GUARDED_BY(mutex) = true;
  std::optional<Time> first_assigned ABSL_GUARDED_BY(mutex);
  std::condition_variable control_changed;  // For the heartbeat and metadata threads.

  std::deque<ShareDelivery> deliveries ABSL_GUARDED_BY(mutex);
  std::vector<AcknowledgeResult> results ABSL_GUARDED_BY(mutex);
  std::vector<std::string> warnings ABSL_GUARDED_BY(mutex);
  std::set<std::string, std::less<>> warned ABSL_GUARDED_BY(mutex);
  bool is_woken ABSL_GUARDED_BY(mutex) = false;
  std::condition_variable application_changed;
};

// The pause before a retry. It starts at a few ms, so that a failover is noticed quickly, and
// doubles up to `max`.
class ShareBackoff {
 public:
  explicit ShareBackoff(milliseconds max) : max_(max) {}

  milliseconds Next() {
    next_ = std::min(2 * next_, std::max(max_, kFirst));
    return next_;
  }
  void Reset() { next_ = kFirst; }

 private:
  static constexpr milliseconds kFirst{2};

  const milliseconds max_;
  milliseconds next_ = kFirst;
};

// The bodies of the threads. Each returns when the consumer ends.
void RunShareHeartbeats(ShareConsumerState& state);
void RunShareMetadata(ShareConsumerState& state);
void RunShareFetches(ShareConsumerState& state, int32_t broker);

}  // namespace garam::client
