// The producer's requests other than Produce. They go to any broker that the cluster has listed, so
// the producer outlives its bootstrap brokers.
//
// Threads:   one at a time.
// Ownership: the settings and the network must outlive these objects.
// Errors:    those of Client.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "absl/status/statusor.h"
#include "client/core/client.h"
#include "client/producer/settings.h"
#include "common/records/batch_bytes.h"

namespace garam::producer {

// Each call makes one attempt. After a failed attempt, the next goes to another broker. Once a
// broker has responded, an authentication error is retriable until every address has returned one,
// or one broker has returned two without a response from another in between.
class ClusterLookups {
 public:
  // `warn` is called about unreachable brokers only until one has responded.
  ClusterLookups(const Settings& settings, client::Network& network, client::Client::Warn warn);

  // The brokers and the topic, which a broker creates if it is missing and that is allowed.
  absl::StatusOr<kafka::MetadataResponse> Metadata();
  // The topic's max.message.bytes, if Metadata has read it. It does so only without idempotence,
  // where a batch that is too large cannot always be split and sent again.
  std::optional<size_t> topic_limit_bytes() const { return topic_limit_bytes_; }
  // For a producer without transactions.
  absl::StatusOr<ProducerStamp> NewProducerId();
  // Leaves a broker whose metadata may be stale.
  void SwitchBroker();
  // The bootstrap addresses and those of the listed brokers.
  const std::vector<client::Endpoint>& addresses() const { return addresses_; }

 private:
  client::Client& Connect();
  // Returns the status for the caller.
  absl::Status OnAttempt(const absl::Status& status);
  absl::Status OnAuthenticationError(const absl::Status& status);
  // Call it after a lookup has succeeded.
  void ShortenTimeout(MonoTime lookup_began);
  void UpdateAddresses(const kafka::MetadataResponse& cluster);
  // Fails only if another attempt may succeed.
  absl::Status ReadTopicLimit();

  const Settings& settings_;
  client::Network& network_;
  const client::Client::Warn warn_;
  std::vector<client::Endpoint> addresses_;
  std::vector<client::Endpoint> listed_;  // The brokers in the last metadata.
  std::set<client::Endpoint> rejecting_;  // With an authentication error since the last response.
  bool reads_topic_limit_;
  std::optional<size_t> topic_limit_bytes_;
  Millis timeout_;
  bool awaits_producer_id_ = false;  // That lookup may need more time than those in between.
  std::optional<client::Client> client_;
  MonoTime attempt_began_{};
  bool has_response_ = false;
  bool has_warned_ = false;  // In this attempt.
};

// Each call retries for up to transaction.timeout.ms.
class TransactionCoordinator {
 public:
  TransactionCoordinator(const Settings& settings, client::Network& network)
      : settings_(settings), network_(network) {}

  // Fences earlier producers with the transactional ID. The other calls need its success. The
  // result is the same in later calls.
  absl::StatusOr<ProducerStamp> Initialize();
  absl::Status AddPartitions(const std::vector<int32_t>& partitions);
  absl::Status End(bool commits);

 private:
  const Settings& settings_;
  client::Network& network_;
  std::optional<client::Client> client_;
  ProducerStamp producer_;
};

}  // namespace garam::producer
