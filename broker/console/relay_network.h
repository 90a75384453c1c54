// The network of the console's Kafka client. It opens no socket: each request goes to the gateway
// of a registered broker, in the name of one caller (docs/design/console.md).
//
// Threads: one, which blocks until the response arrives.
// Errors:  those of client/core/network.h, and kCancelled once this broker is stopping.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>

#include "broker/broker.h"
#include "broker/peers/relayed_request.h"
#include "client/core/network.h"

namespace garam::console {

// Passes a request to the gateway of a broker, which may be this one. Any thread.
using RelayTo =
    std::function<void(NodeId node, RelayedRequest request, Duration timeout, RelayDone done)>;

class RelayNetwork final : public client::Network {
 public:
  // The endpoint that leads to this broker.
  static client::Endpoint Self() { return {}; }

  // The referenced objects outlive the network, which outlives its connections.
  RelayNetwork(const Broker& broker, const RelayTo& relay, const std::atomic<bool>& stopping,
               RelayedCaller caller)
      : broker_(broker), relay_(relay), stopping_(stopping), caller_(std::move(caller)) {}

  bool CanResolve(const std::string& /*host*/) override { return true; }
  absl::StatusOr<std::unique_ptr<client::Connection>> Connect(const client::Endpoint& to,
                                                              client::Time deadline) override;
  client::Time Now() override { return std::chrono::steady_clock::now(); }
  void Pause(std::chrono::milliseconds duration) override;

 private:
  class Relay;

  absl::Status CheckReachable(NodeId node) const;
  absl::StatusOr<Bytes> Call(NodeId node, const std::vector<Bytes>& frame, client::Time deadline);

  const Broker& broker_;
  const RelayTo& relay_;
  const std::atomic<bool>& stopping_;
  const RelayedCaller caller_;
};

}  // namespace garam::console
