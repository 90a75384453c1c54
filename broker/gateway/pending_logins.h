// The connections of one shard that have not logged in yet, and their limits.
//
// When a limit is reached, a connection is closed to make room: the oldest one of the address that
// has the most, or the one that holds the most memory.
//
// Threads: one shard, except for size().
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/asio/pending_connections.h"
#include "broker/gateway/client_connection.h"
#include "broker/gateway/login_connection.h"
#include "common/alarm.h"

namespace garam {

class PendingLogins {
 public:
  struct Limits {
    size_t connections_max = 0;
    size_t bytes_max = 0;
  };
  // Receives the connection after its login, or nothing after it was closed.
  using Done = std::function<void(std::optional<ClientConnection>)>;

  // The cause in the audit log.
  static constexpr std::string_view kDisplaced =
      "too many connections are logging in, and this one was the oldest of its address "
      "(garam.login.max.connections)";

  PendingLogins(std::shared_ptr<ShardServices> services, Limits limits);

  void Add(ClientConnection client, const ListenerSecurity& listener, Done done);
  // Closes all connections without calling their callbacks.
  void Stop();

  bool full() const { return pending_.size() >= limits_.connections_max; }
  // Whether `address` has more than a small share of the limit.
  bool HasMany(const std::string& address) const;
  size_t size() const { return size_.load(std::memory_order_relaxed); }

 private:
  struct Pending {
    std::shared_ptr<LoginConnection> connection;
    std::string address;
    MonoTime deadline;
    size_t bytes = 0;
  };

  void SetBytes(uint64_t number, size_t bytes);
  void Remove(uint64_t number);
  void CloseOverdue();

  const std::shared_ptr<ShardServices> services_;
  const Limits limits_;
  PendingConnections<Pending> pending_;
  size_t bytes_ = 0;
  std::atomic<size_t> size_ = 0;
  Alarm deadline_;
};

}  // namespace garam
