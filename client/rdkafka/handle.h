// The librdkafka code that the producer and the consumer share: it creates an instance, and reports
// its errors.
#pragma once

#include <librdkafka/rdkafka.h>

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "client/core/network.h"
#include "client/core/settings.h"
#include "client/rdkafka/settings.h"

namespace garam::rdkafka {

enum class Role { kProducer, kConsumer };

struct DestroyHandle {
  void operator()(rd_kafka_t* handle) const { rd_kafka_destroy(handle); }
};
using Handle = std::unique_ptr<rd_kafka_t, DestroyHandle>;

struct DestroyQueue {
  void operator()(rd_kafka_queue_t* queue) const { rd_kafka_queue_destroy(queue); }
};
using Queue = std::unique_ptr<rd_kafka_queue_t, DestroyQueue>;

struct DestroyList {
  void operator()(rd_kafka_topic_partition_list_t* list) const {
    rd_kafka_topic_partition_list_destroy(list);
  }
};
using PartitionList = std::unique_ptr<rd_kafka_topic_partition_list_t, DestroyList>;

// Receives the callbacks of an instance, on whichever thread polls it.
class HandleOwner {
 public:
  virtual ~HandleOwner() = default;

  virtual void OnDelivery(const rd_kafka_message_t& /*message*/) {}
  virtual void OnRebalance(rd_kafka_t* /*handle*/, rd_kafka_resp_err_t /*kind*/,
                           rd_kafka_topic_partition_list_t* /*partitions*/) {}
  // Turns an error into a warning, unless it is a rejected certificate or login. The same warning
  // is shown at most once in 30 s.
  void OnError(rd_kafka_resp_err_t error, std::string_view reason);

  // For OAUTHBEARER. Call UseTokens before the first poll.
  void UseTokens(sasl::ClientSettings login) { login_ = std::move(login); }
  // Obtains a new token and passes it to `handle`.
  absl::Status RefreshToken(rd_kafka_t* handle);

 protected:
  // Shows a warning to the user.
  virtual void Warn(std::string_view line) = 0;
  // A broker has rejected the certificate or the login, so retrying is useless.
  virtual void OnAuthenticationFailed(const absl::Status& failure) = 0;

 private:
  sasl::ClientSettings login_;
  std::map<std::string, std::chrono::steady_clock::time_point, std::less<>> last_warned_;
};

// `properties` have the names of Kafka's clients. A producer reads only bootstrap.servers, acks and
// the security settings. `owner` outlives the instance.
absl::StatusOr<Handle> MakeHandle(Role role, const client::Properties& properties,
                                  client::Network& network, HandleOwner& owner);

// Converts a broker's error to a client::KafkaError. An error of librdkafka itself gets `reason` as
// its message, or else librdkafka's text.
absl::Status StatusOf(rd_kafka_resp_err_t error, std::string_view reason = {});

}  // namespace garam::rdkafka
