// Sends the records of kafka-verifiable-producer and reports the result of each.
//
// One request is in flight at a time, and a request is repeated only as often as `retries` allows.
// So a record whose outcome is an error may or may not be in the log, but is never there twice
// unless the configuration allows that.
//
// Threads: one. `network` outlives the sender.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/core/settings.h"
#include "common/records/batch_bytes.h"
#include "proto/kafka/produce.h"

namespace garam::client {

class VerifiableSender {
 public:
  struct Record {
    std::optional<std::string> key;
    std::string value;
    // Set by Send.
    absl::Status status{};
    int32_t partition = -1;
    int64_t offset = -1;  // Stays -1 with acks=0.
  };
  struct Events {
    Client::Warn warn;
    // Checked between attempts. Returning true stops the retries.
    std::function<bool()> is_stopping;
  };

  // `properties` uses the configuration keys of Kafka's producer.
  static absl::StatusOr<std::unique_ptr<VerifiableSender>> Make(const Properties& properties,
                                                                std::string topic, Network& network,
                                                                Events events);

  // Returns when every record is acknowledged or has failed.
  void Send(std::vector<Record>& records, int64_t timestamp_ms);

 private:
  struct Settings {
    ClientSettings client{};
    int16_t acks = -1;
    int32_t retries = 0;
    int32_t block_ms = 0;
    int32_t delivery_ms = 0;
    bool is_idempotent = false;
    Compression codec = Compression::kNone;
  };

  VerifiableSender(Settings settings, std::string topic, Network& network, Events events);
  static absl::StatusOr<Settings> ReadSettings(const Properties& properties, Network& network);

  // Repeats `step` while it fails with a retriable error, until `deadline`.
  absl::Status Repeat(Time deadline, absl::FunctionRef<absl::Status()> step);
  // Refreshes stale metadata, and requests a producer ID if one is needed.
  absl::Status Prepare();
  int32_t NextPartition();
  absl::StatusOr<Connection*> ConnectToLeader(int32_t partition);
  Bytes EncodeBatch(const std::vector<Record*>& records, int64_t timestamp_ms) const;
  // Each of these returns the base offset.
  absl::StatusOr<int64_t> SendBatch(int32_t partition, const Bytes& batch, Time deadline);
  absl::StatusOr<int64_t> Produce(Connection& leader, int32_t partition, const Bytes& batch);

  const Settings settings_;
  const std::string topic_;
  Network& network_;
  const Events events_;
  Client client_;
  std::optional<kafka::MetadataResponse> metadata_;
  bool is_metadata_stale_ = true;
  Time metadata_time_{};
  std::map<int32_t, std::unique_ptr<Connection>> connections_;  // By broker.
  ProducerStamp producer_;
  std::map<int32_t, int32_t> sequences_;  // The next sequence number of each partition.
  size_t partition_cursor_;               // Selects the partition for records without a key.
};

}  // namespace garam::client
