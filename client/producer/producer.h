// A producer for one topic that behaves like Kafka's. accumulator.h makes its decisions.
//
// Threads: any. It has a thread for each leader, so a slow broker delays no other. The callbacks
//          run in Make or on one more thread, and must not call it. While they block, it keeps
//          sending until unreported records fill buffer.memory.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "client/core/network.h"
#include "client/core/record.h"
#include "client/core/settings.h"

namespace garam::producer {

// The delivery report of a record. The reports of a partition have the order of its records.
struct Delivery {
  absl::Status status;
  std::optional<size_t> key_bytes;
  std::optional<size_t> value_bytes;
  int32_t partition = -1;
  int64_t offset = -1;  // Also -1 with acks=0.
  client::Time sent;    // The call of Send.
  client::Time reported;
  bool has_more = false;  // Another report follows at once, so output need not be flushed yet.
};

// The records that were passed to Send, whether or not their results have been reported.
struct Totals {
  size_t sent = 0;
  size_t acknowledged = 0;

  size_t undelivered() const { return sent - acknowledged; }
};

class Producer {
 public:
  struct Events {
    std::function<void(const Delivery&)> delivered;
    std::function<void(std::string_view)> warn;  // A warning for the user.
  };

  // `properties` have the names of Kafka's producer. The errors imitate those of its constructor.
  // A rejected certificate or login is an error too. If it is rejected later, all records fail.
  // `network` serves only these checks.
  static absl::StatusOr<std::unique_ptr<Producer>> Make(const client::Properties& properties,
                                                        const std::string& topic,
                                                        client::Network& network, Events events);
  // Discards undelivered records, so call Flush first.
  virtual ~Producer() = default;

  // Copies the record, and blocks while the buffer is full. Events::delivered reports the result.
  virtual void Send(const client::Record& record) = 0;
  // Sends all buffered records and waits until each is delivered or has failed, or until `timeout`
  // has passed.
  //
  // Without a timeout, a partition's records fail if its NOT_ENOUGH_REPLICAS persists for some
  // seconds, unless `retries` or delivery.timeout.ms is set.
  virtual Totals Flush(std::chrono::milliseconds timeout = std::chrono::milliseconds::max()) = 0;

  // These need a transactional.id. Such a producer must begin a transaction before it sends. If a
  // record has failed, CommitTransaction aborts and returns its error, and all later records fail.
  virtual absl::Status BeginTransaction() = 0;
  virtual absl::Status CommitTransaction() = 0;
};

}  // namespace garam::producer
