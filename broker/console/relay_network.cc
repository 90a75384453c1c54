#include "broker/console/relay_network.h"

#include <fmt/format.h>

#include <algorithm>
#include <future>
#include <thread>

#include "client/core/errors.h"

namespace garam::console {
namespace {

using client::KafkaError;

// How often a waiting thread checks whether this broker is stopping or the other one is down.
constexpr std::chrono::milliseconds kWaitCheckInterval{25};

}  // namespace

class RelayNetwork::Relay final : public client::Connection {
 public:
  Relay(RelayNetwork& network, NodeId node) : network_(network), node_(node) {}

  absl::Status StartTls(std::shared_ptr<const tls::Context> /*context*/,
                        client::Time /*deadline*/) override {
    return client::TlsError("a relayed request has the security of the brokers' own connections");
  }
  absl::StatusOr<Bytes> Call(const std::vector<Bytes>& frame, client::Time deadline) override {
    return network_.Call(node_, frame, deadline);
  }

 private:
  RelayNetwork& network_;
  const NodeId node_;
};

// An endpoint comes from a Metadata response, and only identifies a broker.
absl::StatusOr<std::unique_ptr<client::Connection>> RelayNetwork::Connect(
    const client::Endpoint& to, client::Time /*deadline*/) {
  if (to == Self()) return std::make_unique<Relay>(*this, broker_.config().node_id);
  const std::shared_ptr<const MetadataImage> image = broker_.image();
  for (const NodeId node : broker_.live_brokers()) {
    const BrokerImage* const registered = image->FindBroker(node);
    if (registered == nullptr || registered->endpoints.empty()) continue;
    const BrokerEndpoint& endpoint = registered->EndpointFor(kHttpListenerName);
    if (endpoint.host == to.host && endpoint.port == to.port) {
      return std::make_unique<Relay>(*this, node);
    }
  }
  return KafkaError(kafka::ErrorCode::kNetworkException,
                    fmt::format("the broker at {} is down", to.ToString()));
}

void RelayNetwork::Pause(std::chrono::milliseconds duration) {
  const client::Time end = Now() + duration;
  while (!stopping_ && Now() < end) {
    std::this_thread::sleep_until(std::min(end, Now() + kWaitCheckInterval));
  }
}

absl::Status RelayNetwork::CheckReachable(NodeId node) const {
  if (stopping_) return absl::CancelledError("the broker is stopping");
  if (node == broker_.config().node_id || broker_.live_brokers().contains(node)) {
    return absl::OkStatus();
  }
  return KafkaError(kafka::ErrorCode::kNetworkException,
                    fmt::format("broker {} is down", node.value()));
}

absl::StatusOr<Bytes> RelayNetwork::Call(NodeId node, const std::vector<Bytes>& frame,
                                         client::Time deadline) {
  RETURN_IF_ERROR(CheckReachable(node));
  const auto promise = std::make_shared<std::promise<absl::StatusOr<std::string>>>();
  std::future<absl::StatusOr<std::string>> future = promise->get_future();
  relay_(
      node, {caller_, WithoutLengthPrefix(frame)}, deadline - Now(),
      [promise](absl::StatusOr<std::string> response) { promise->set_value(std::move(response)); });
  while (future.wait_for(kWaitCheckInterval) != std::future_status::ready) {
    RETURN_IF_ERROR(CheckReachable(node));
    if (Now() >= deadline) return KafkaError(kafka::ErrorCode::kRequestTimedOut);
  }
  absl::StatusOr<std::string> response = future.get();
  if (response.ok()) return Bytes::Take(*std::move(response));
  if (absl::IsUnimplemented(response.status())) {
    return KafkaError(kafka::ErrorCode::kUnsupportedVersion,
                      fmt::format("broker {} runs a release without the console", node.value()));
  }
  return KafkaError(
      kafka::ErrorCode::kNetworkException,
      fmt::format("broker {}: {}", node.value(), std::string(response.status().message())));
}

}  // namespace garam::console
