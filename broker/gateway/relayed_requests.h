// Handles the Kafka requests of consoles, which arrive without a connection. They use the same
// handlers, ACLs and quotas as a client's.
//
// Threads: one shard.
// Errors:  kThrottled if too many requests are in progress; kInvalidRequest for a request that
//          would close a client's connection; kShuttingDown after Stop.
#pragma once

#include <cstdint>  // Abseil needs it for uintptr_t.
#include <memory>

#include "absl/container/flat_hash_set.h"
#include "broker/gateway/shard_services.h"
#include "broker/peers/relayed_request.h"

namespace garam {

class RelayedRequests {
 public:
  explicit RelayedRequests(std::shared_ptr<ShardServices> services)
      : services_(std::move(services)) {}

  void Handle(RelayedRequest relayed, RelayDone done);
  // Cancels the requests in progress.
  void Stop();

 private:
  class Exchange;

  const std::shared_ptr<ShardServices> services_;
  absl::flat_hash_set<std::shared_ptr<Exchange>> exchanges_;
  bool stopped_ = false;
};

}  // namespace garam
