// A producer for one topic that behaves like Kafka's, built on librdkafka.
//
// Threads: any. The callbacks run one at a time, inside its methods or on its own thread.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "client/core/network.h"
#include "client/core/settings.h"
#include "client/rdkafka/record.h"

namespace garam::rdkafka {

// The delivery report of a record.
struct Delivery {
  absl::Status status;
  std::optional<size_t> key_bytes;
  std::optional<size_t> value_bytes;
  int32_t partition = -1;
  int64_t offset = -1;
  std::chrono::microseconds latency{};  // Since Send.
};

class Producer {
 public:
  struct Events {
    std::function<void(const Delivery&)> delivered;
    std::function<void(std::string_view)> warn;  // A warning for the user.
  };

  // `properties` have the names of Kafka's producer. The errors imitate those of its constructor.
  // A rejected certificate or login is an error too. If it is rejected later, all records fail.
  static absl::StatusOr<std::unique_ptr<Producer>> Make(const client::Properties& properties,
                                                        const std::string& topic,
                                                        client::Network& network, Events events);
  // Discards undelivered records, so call Flush first.
  virtual ~Producer() = default;

  // Copies the record, and blocks while the buffer is full. Events::delivered reports the result.
  virtual void Send(const Record& record) = 0;
  // Sends all buffered records and waits until each is delivered or has failed, or until `timeout`
  // has passed. Returns the number of records that are still pending.
  //
  // Without a timeout, the records fail if NOT_ENOUGH_REPLICAS persists for some seconds, unless
  // `retries` or delivery.timeout.ms is set. Do not send more records after such a failure.
  virtual size_t Flush(std::chrono::milliseconds timeout = std::chrono::milliseconds::max()) = 0;

  // These need a transactional.id. Such a producer must begin a transaction before it sends.
  virtual absl::Status BeginTransaction() = 0;
  virtual absl::Status CommitTransaction() = 0;
};

}  // namespace garam::rdkafka
