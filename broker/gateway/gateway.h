// The Kafka door: listens where the configuration says and deals its connections to the shards.
//
// Threads:   Start and Stop from the owner's thread; the shards' loops must be running.
// Ownership: `broker`, `security` and `loops` must outlive it, and `loops` must still run at Stop.
// Errors:    Start says in one line which address cannot be had, and why.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "broker/asio/asio_executor.h"
#include "broker/asio/tcp_listener.h"
#include "broker/broker.h"
#include "broker/gateway/connection.h"
#include "broker/gateway/connection_limits.h"
#include "broker/gateway/listener_metrics.h"
#include "broker/gateway/pending_logins.h"
#include "broker/gateway/relayed_requests.h"
#include "broker/gateway/request_metrics.h"
#include "broker/gateway/shard_services.h"
#include "broker/quota/token_bucket.h"
#include "broker/security/security.h"
#include "common/metrics/metrics.h"
#include "common/thread_pool.h"

namespace garam {

// The error for a listener whose address cannot be bound.
absl::Status CannotListen(const Listener& listener, const absl::Status& why);

class Gateway {
 public:
  // `loops[i]` is broker.executor(i).
  Gateway(Broker& broker, Security& security, std::vector<ShardLoop*> loops);
  ~Gateway();
  Gateway(const Gateway&) = delete;
  Gateway& operator=(const Gateway&) = delete;

  // Binds every listener but BrokerConfig::shared_listener, then accepts on all.
  absl::Status Start();
  // Takes a connection of that listener, or delays it. On shard 0, between Start and Stop.
  TcpListener::Delay Offer(TcpSocket& socket, const std::string& listener);
  // Handles a request of a console. Any thread.
  void Relay(RelayedRequest request, RelayDone done);
  // Closes the listeners and every connection; what is under way is dropped. Idempotent.
  void Stop();

  // Requests, bytes and connections so far. Any thread, between construction and destruction.
  void CollectMetrics(MetricSink& sink);

  // Connections of clients that are open. Any thread.
  size_t connections() { return limits_.total(); }

  // The port that listener number `listener` has: the configured one, or what 0 became.
  uint16_t port(size_t listener) const { return listeners_[listener]->port(); }

 private:
  class HeldBack;
  // The connections of one shard; touched by its thread only.
  struct Shard {
    ShardLoop* loop;
    std::shared_ptr<ShardServices> services;
    absl::flat_hash_set<std::shared_ptr<Connection>> connections;
    std::unique_ptr<PendingLogins> pending_logins;
  };

  // A limit on new connections a second. Shard 0's.
  struct CreationRate {
    TokenBucket::Shape shape;
    TokenBucket bucket;
  };
  // The connections of one listener, and its own limits.
  struct ListenerLoad {
    explicit ListenerLoad(MonoTime start) : metrics(start) {}

    ListenerMetrics metrics;
    std::atomic<int64_t> open = 0;
    int64_t open_max = 0;
    CreationRate rate{};
  };

  TcpListener::Deferral DeferralOfFloods(const std::string& listener);
  // Whether the next connection has to wait for others to go, or for its time. `descriptor` is any
  // open one. On shard 0, as is the next.
  TcpListener::Delay DelayNext(int descriptor, ListenerLoad& listener);
  void Adopt(TcpSocket socket, const std::string& listener);
  std::unique_ptr<ByteStream> MakeStream(Shard& shard, TcpSocket socket,
                                         const ListenerSecurity& listener,
                                         std::string_view address);
  // These two run on the shard.
  void AwaitLogin(Shard& shard, ClientConnection client, const ListenerSecurity& listener);
  void Serve(Shard& shard, ClientConnection client);
  // A connection from `address` has gone. Any thread.
  void Leave(const std::string& address, const std::string& listener);

  Broker& broker_;
  Security& security_;
  ThreadPool send_pool_;
  std::vector<std::unique_ptr<Shard>> shards_;
  RequestMetrics requests_;
  ConnectionLimits limits_;
  Counter opened_;                             // Connections.
  std::map<std::string, ListenerLoad> loads_;  // By listener: all are there from the start.
  std::unique_ptr<HeldBack> held_back_;
  CreationRate rate_;  // Of all listeners together.
  std::vector<std::unique_ptr<TcpListener>> listeners_;
  std::shared_ptr<RelayedRequests> relayed_;  // On the last shard.
  size_t next_shard_ = 0;                     // Shard 0's.
  bool started_ = false;
  bool stopped_ = false;
};

}  // namespace garam
