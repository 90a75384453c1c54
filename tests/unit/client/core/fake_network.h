// An in-memory cluster. A function produces the responses, each host can be down or unresponsive,
// and time advances only while the client waits.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "client/core/errors.h"
#include "client/core/network.h"
#include "proto/kafka/api_versions.h"
#include "proto/kafka/describe_read_only_partitions.h"
#include "proto/kafka/find_coordinator.h"
#include "proto/kafka/frame.h"
#include "proto/kafka/metadata.h"
#include "proto/kafka/sasl_authenticate.h"
#include "proto/kafka/sasl_handshake.h"

namespace garam::client {

class FakeNetwork final : public Network {
 public:
  struct Request {
    Endpoint to;
    kafka::ApiKey api;
    int16_t version;
    Bytes frame;
    size_t body_at;

    template <class Message>
    Message As() const {
      kafka::Reader reader(frame, body_at);
      return *Message::Decode(reader, version);
    }
  };
  // A response frame, or a connection error.
  using Result = absl::StatusOr<Bytes>;

  template <class Response>
  static Result Reply(const Request& to, const Response& response) {
    const std::vector<Bytes> pieces = *kafka::EncodeResponse(response, to.version, 0);
    std::string frame;
    for (const Bytes& piece : pieces) frame.append(piece.view());
    return Bytes::Copy(std::string_view(frame).substr(4));
  }

  // A FindCoordinator response that names broker `node`.
  static Result ReplyCoordinator(const Request& to, int32_t node) {
    kafka::FindCoordinatorResponse response;
    auto& found = response.coordinators.emplace_back();
    found.key = std::string(to.As<kafka::FindCoordinatorRequest>().coordinator_keys[0]);
    found.node_id = node;
    found.host = "b" + std::to_string(node);
    found.port = 9092;
    return Reply(to, response);
  }

  // Brokers 1 to `count` at b1:9092 and so on, the last of which is the controller.
  explicit FakeNetwork(int count) : count_(count) {}
  void AddBroker() { ++count_; }

  bool CanResolve(const std::string& host) override { return host != "nowhere"; }

  absl::StatusOr<std::unique_ptr<Connection>> Connect(const Endpoint& to, Time deadline) override {
    connected.push_back(to.ToString());
    if (down.contains(to.host)) return KafkaError(kafka::ErrorCode::kNetworkException);
    if (silent.contains(to.host)) {
      now = deadline;
      return KafkaError(kafka::ErrorCode::kRequestTimedOut);
    }
    return std::make_unique<Link>(*this, to);
  }

  Time Now() override { return now; }
  void Pause(std::chrono::milliseconds duration) override {
    now += duration;
    if (on_pause) on_pause();
  }

  // Handles every request except ApiVersions, Metadata, DescribeReadOnlyPartitions and a login.
  std::function<Result(const Request&)> handler;
  std::function<void()> on_pause;
  std::set<std::string> down;
  std::set<std::string> silent;
  std::set<std::string> only_tls;  // These hosts respond to every request with a TLS alert.
  std::map<std::string, std::chrono::milliseconds> delays;  // Of each response, by host.
  std::vector<std::string> connected;
  int metadata_requests = 0;
  std::vector<kafka::MetadataResponse::MetadataResponseTopic> topics;
  kafka::DescribeReadOnlyPartitionsResponse read_only;
  std::map<std::string, std::vector<int32_t>> unreachable;  // The brokers that a host misses.
  std::map<std::string, std::string> cluster_ids;           // By host.
  Time now{};
  // The security of every listener. Only PLAIN logins can succeed.
  bool has_tls = false;
  std::vector<std::string> mechanisms;  // Empty without SASL.
  std::string password = "secret";
  int64_t session_lifetime_ms = 0;
  int logins = 0;  // Includes the failed ones.

 private:
  class Link final : public Connection {
   public:
    Link(FakeNetwork& network, Endpoint to) : network_(network), to_(std::move(to)) {}
    absl::Status StartTls(std::shared_ptr<const tls::Context>, Time) override {
      is_encrypted_ = true;
      return network_.has_tls ? absl::OkStatus() : Closed();
    }
    absl::StatusOr<Bytes> Call(const std::vector<Bytes>& pieces, Time deadline) override {
      if (const auto delay = network_.delays.find(to_.host); delay != network_.delays.end()) {
        network_.now = std::min(deadline, network_.now + delay->second);
        if (network_.now == deadline) return KafkaError(kafka::ErrorCode::kRequestTimedOut);
      }
      std::string frame;
      for (const Bytes& piece : pieces) frame.append(piece.view());
      const bool is_tls_record = frame.starts_with("\x16\x03");
      if (network_.only_tls.contains(to_.host) || (is_tls_record && network_.has_tls))
        return TlsError(to_.ToString() + " speaks TLS");
      if (is_tls_record || is_encrypted_ != network_.has_tls) return Closed();
      const Bytes request = Bytes::Copy(std::string_view(frame).substr(4));
      kafka::Reader reader(request);
      const kafka::RequestHeader header = *kafka::DecodeRequestHeader(reader);
      return Serve({to_, static_cast<kafka::ApiKey>(header.request_api_key),
                    header.request_api_version, request, reader.position()});
    }

   private:
    static absl::Status Closed() { return KafkaError(kafka::ErrorCode::kNetworkException); }

    Result Serve(const Request& request) {
      if (request.api == kafka::ApiKey::kSaslHandshake) return Handshake(request);
      if (request.api == kafka::ApiKey::kSaslAuthenticate) return Authenticate(request);
      const bool needs_login = !network_.mechanisms.empty() && network_.now >= session_end_;
      if (needs_login && request.api != kafka::ApiKey::kApiVersions) return Closed();
      return network_.Dispatch(request);
    }

    Result Handshake(const Request& request) {
      kafka::SaslHandshakeResponse response;
      response.mechanisms = network_.mechanisms;
      const std::string wanted(request.As<kafka::SaslHandshakeRequest>().mechanism);
      const bool is_too_soon = network_.now < next_reauthentication_;
      if (session_end_ != Time::min())
        next_reauthentication_ = network_.now + std::chrono::seconds(1);
      if (response.mechanisms.empty() || is_too_soon) {
        response.error_code = kafka::ErrorCode::kIllegalSaslState;
      } else if (!std::ranges::contains(response.mechanisms, wanted)) {
        response.error_code = kafka::ErrorCode::kUnsupportedSaslMechanism;
      }
      return Reply(request, response);
    }

    Result Authenticate(const Request& request) {
      ++network_.logins;
      const Bytes token = request.As<kafka::SaslAuthenticateRequest>().auth_bytes;
      kafka::SaslAuthenticateResponse response;
      if (token.view().ends_with('\0' + network_.password)) {
        const std::chrono::milliseconds lifetime(network_.session_lifetime_ms);
        response.session_lifetime_ms = lifetime.count();
        session_end_ = lifetime.count() == 0 ? Time::max() : network_.now + lifetime;
      } else {
        response.error_code = kafka::ErrorCode::kSaslAuthenticationFailed;
        response.error_message = "Authentication failed: Invalid username or password";
      }
      return Reply(request, response);
    }

    FakeNetwork& network_;
    const Endpoint to_;
    bool is_encrypted_ = false;
    Time session_end_ = Time::min();
    Time next_reauthentication_ = Time::min();
  };

  Result Dispatch(const Request& request) {
    if (request.api == kafka::ApiKey::kApiVersions) {
      kafka::ApiVersionsResponse response;
      for (const kafka::ApiInfo& api : kafka::kApis) {
        response.api_keys.push_back({static_cast<int16_t>(api.key), api.advertised_min_version,
                                     api.advertised_max_version});
      }
      return Reply(request, response);
    }
    if (request.api == kafka::ApiKey::kMetadata) {
      if (down.contains(request.to.host)) return KafkaError(kafka::ErrorCode::kNetworkException);
      ++metadata_requests;
      kafka::MetadataResponse response;
      response.controller_id = count_;
      if (cluster_ids.contains(request.to.host)) response.cluster_id = cluster_ids[request.to.host];
      for (int node = 1; node <= count_; ++node) {
        auto& broker = response.brokers.emplace_back();
        broker.node_id = node;
        broker.host = "b" + std::to_string(node);
        broker.port = 9092;
      }
      AddTopics(request.As<kafka::MetadataRequest>(), response);
      return Reply(request, response);
    }
    if (request.api == kafka::ApiKey::kDescribeReadOnlyPartitions) {
      kafka::DescribeReadOnlyPartitionsResponse response = read_only;
      for (const int32_t node : unreachable[request.to.host]) {
        response.unavailable_brokers.push_back(node);
      }
      return Reply(request, response);
    }
    return handler(request);
  }

  void AddTopics(const kafka::MetadataRequest& request, kafka::MetadataResponse& response) const {
    if (!request.topics) response.topics = topics;
    for (const auto& wanted : request.topics.value_or(decltype(request.topics)::value_type())) {
      auto& found = response.topics.emplace_back();
      found.name = std::string(*wanted.name);
      found.error_code = kafka::ErrorCode::kUnknownTopicOrPartition;
      for (const auto& topic : topics) {
        if (topic.name == *wanted.name) found = topic;
      }
    }
  }

  int count_;
};

}  // namespace garam::client
