// The state that the threads of a ShareConsumer share. Only its implementation includes this file.
//
// Threads: any. `mutex` guards all members that are not const, and the methods need it.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "client/share/share_consumer.h"
#include "client/share/share_routes.h"
#include "client/share/share_session.h"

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

  void Start(std::function<void(ShareConsumerState&)> run);
  // Applies `routes` to `leaders`, and starts the threads of new leaders.
  void Reroute();
  void RequestMetadata();
  // Passes the acknowledgements of a finished delivery to the thread of its leader.
  // The caller must notify the returned leader.
  ShareLeader& Submit(ShareDelivery& delivery);
  // Reports each text once.
  void Warn(std::string_view text);
  // Makes Poll return `status`.
  void Fail(const absl::Status& status);
  // Wakes all threads.
  void NotifyAll();
  bool is_ending() const { return is_closing || !failure.ok(); }

  // A client that makes one attempt for each request. Use it without `mutex`.
  std::unique_ptr<Client> ClientOf(std::vector<Endpoint> brokers, milliseconds timeout);

  const ShareConsumerSettings settings;
  const std::vector<std::string> topics;
  const std::string member;
  Network& network;

  std::mutex mutex;
  bool is_closing = false;
  absl::Status failure;
  std::vector<std::thread> threads;
  size_t threads_running = 0;

  ShareRoutes routes;
  std::map<int32_t, ShareLeader> leaders;
  bool needs_metadata = true;
  std::optional<Time> first_assigned;
  std::condition_variable control_changed;  // For the heartbeat and metadata threads.

  std::deque<ShareDelivery> deliveries;
  std::vector<AcknowledgeResult> results;
  std::vector<std::string> warnings;
  std::set<std::string, std::less<>> warned;
  bool is_woken = false;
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
