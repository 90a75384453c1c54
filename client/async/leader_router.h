// Routes requests to the leaders of a topic's partitions, and follows leader changes.
//
// A channel carries the requests of one RequestSource for one partition. It has its own connection,
// so that channels do not block each other. An error response with a leader hint (KIP-951)
// redirects a channel immediately. After a broken connection the channel tries the next replica,
// whose response may carry a hint, while the router also refreshes the metadata.
//
// Metadata names a read-only replica as the leader in the last leader's epoch. So two brokers can
// be named for one epoch, and a broker that is cut off names itself while a real leader exists.
//
// Threads:   the poller's.
// Ownership: the poller and the request sources must outlive it.
// Errors:    none. It keeps retrying, because outages are the subject of the measurement.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "client/async/connection.h"
#include "client/async/poller.h"
#include "client/async/requests.h"

namespace garam::async {

// The last known leader of a partition.
struct Leader {
  int32_t broker = -1;
  int32_t epoch = -1;
};

// Whether a channel that sends to `current` follows the leader hint of a rejection. A hint never
// names a read-only replica.
bool FollowsHint(const Leader& current, const Leader& hint);
// Whether the channel moves to the leader that a Metadata response names, which may be outdated. An
// equal epoch counts only if `is_in_doubt`: the channel's broker does not respond, or has rejected
// a request without a hint.
bool FollowsMetadata(const Leader& current, const Leader& named, bool is_in_doubt);

// The routing information in a response.
struct ResponseOutcome {
  bool is_accepted = false;
  // The leader hint of a rejection; -1 if there is none.
  int32_t leader = -1;
  int32_t epoch = -1;
  std::vector<Endpoint> endpoints{};
};

// Creates the requests of one channel and handles their responses.
class RequestSource {
 public:
  static constexpr int64_t kNever = std::numeric_limits<int64_t>::max();

  virtual ~RequestSource() = default;
  // When the next request is due.
  virtual int64_t due_ns() const = 0;
  // The maximum number of requests in flight.
  virtual int window() const { return 1; }
  // Returns the next request frame for `leader`. Retries also go through this call.
  virtual std::string Request(const Leader& leader, int64_t now_ns) = 0;
  virtual ResponseOutcome OnResponse(std::string_view body, int64_t now_ns) = 0;
  // The requests in flight will get no response.
  virtual void OnAbandoned(int64_t /*now_ns*/) {}
};

class LeaderRouter final : public Connection::Listener {
 public:
  // In place of a partition: the channel tries each broker until one accepts the request.
  static constexpr int32_t kAnyBroker = -1;

  using MetadataCallback = std::function<void(const ClusterState& state, int64_t now_ns)>;

  // `state` must contain the topic. With a positive `timeout_ns`, a channel waits that long for a
  // response even if the leader has changed. With 0, it waits until the leader changes.
  LeaderRouter(Poller& poller, std::string topic, const ClusterState& state,
               int64_t timeout_ns = 0);
  ~LeaderRouter() override;

  // Adds a channel and returns its index.
  size_t Add(int32_t partition, RequestSource& source);
  // The broker that a channel sends to.
  const Leader& leader(size_t channel) const { return channels_[channel]->leader; }

  // Refreshes the metadata periodically, in addition to the refreshes after a lost leader.
  void Watch(int64_t every_ns, MetadataCallback on_metadata);
  // Sends no metadata requests to these brokers.
  void AvoidForMetadata(std::set<int32_t> brokers);

  // Sends the requests that are due and handles responses. Blocks until `until_ns` at most.
  void RunOnce(int64_t until_ns);

  void OnAnswer(Connection& connection, int64_t cookie, std::string_view body) override;
  void OnClosed(Connection& connection) override;

 private:
  struct Channel {
    RequestSource* source = nullptr;
    int32_t partition = kAnyBroker;
    Leader leader;
    std::vector<int32_t> replicas;
    std::unique_ptr<Connection> connection;
    int in_flight = 0;
    bool has_responded = false;  // On the current connection.
    bool is_in_doubt = false;    // See FollowsMetadata.
    int hops = 0;                // Hints followed since the last accepted request.
    int64_t waiting_since_ns = 0;
    int64_t not_before_ns = 0;
  };

  // Returns when the channel next needs attention.
  int64_t SendDue(size_t index, int64_t now_ns);
  int64_t OnStuck(Channel& channel, int64_t now_ns);
  bool Connect(Channel& channel);
  void MoveTo(Channel& channel, int32_t broker, int32_t epoch, int64_t not_before_ns);
  void MoveToNextReplica(Channel& channel, int64_t not_before_ns);
  void OnRejected(Channel& channel, const ResponseOutcome& outcome, int64_t now_ns);
  void Disconnect(Channel& channel);

  // When the next metadata request is due.
  int64_t next_refresh_ns() const;
  void RefreshMetadata(int64_t now_ns);
  // Requests a refresh, normally from another broker than `broker`.
  void RefreshElsewhere(int32_t broker);
  void OnMetadata(const ClusterState& state, int64_t now_ns);
  void DisconnectMetadata();

  Poller& poller_;
  const std::string topic_;
  const int64_t timeout_ns_;
  std::map<int32_t, Endpoint> brokers_;
  const std::shared_ptr<const client::Security> security_;  // The same for all brokers.
  std::vector<PartitionState> partitions_;                  // From the initial metadata.
  std::vector<std::unique_ptr<Channel>> channels_;

  std::unique_ptr<Connection> metadata_;
  bool is_metadata_wanted_ = false;
  bool is_metadata_in_flight_ = false;
  int64_t metadata_sent_ns_ = 0;
  int64_t metadata_timeout_ns_;
  size_t next_metadata_broker_ = 0;
  int64_t watch_every_ns_ = RequestSource::kNever;
  MetadataCallback on_metadata_;
  std::set<int32_t> avoided_;
};

}  // namespace garam::async
