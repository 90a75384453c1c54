// librdkafka's producer for one topic, with which an experiment measures that library's stalls. The
// commands produce with client/producer.
//
// Threads: one. Delivery reports arrive on the producer's own thread, or inside Send.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "client/core/network.h"
#include "client/core/settings.h"

namespace garam::rdkafka {

class Producer {
 public:
  using Delivered = std::function<void(int32_t partition, std::string_view key, int64_t offset,
                                       bool is_acknowledged)>;

  // Reads bootstrap.servers, acks and the security settings from `properties`. Otherwise it has the
  // defaults of Kafka's producer, except for linger.ms=0.
  static absl::StatusOr<std::unique_ptr<Producer>> Make(const client::Properties& properties,
                                                        const std::string& topic,
                                                        client::Network& network,
                                                        Delivered delivered);
  // Discards undelivered records.
  virtual ~Producer() = default;

  // Copies the record, and blocks while the buffer is full.
  virtual void Send(int32_t partition, std::string_view key, std::string_view value) = 0;
  // The error after which librdkafka sends nothing any more.
  virtual absl::Status FatalError() const = 0;
};

}  // namespace garam::rdkafka
