// The producer's requests other than Produce. They go to any broker that the cluster has listed, so
// the producer outlives its bootstrap brokers.
//
// Threads:   one at a time.
// Ownership: the settings and the network must outlive these objects.
// Errors:    those of Client.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "client/core/client.h"
#include "client/producer/settings.h"
#include "common/records/batch_bytes.h"

namespace garam::producer {

// Each call makes one attempt. After a failed attempt, the next goes to another broker.
class ClusterLookups {
 public:
  // `warn` is called about the bootstrap brokers, until one of them has responded.
  ClusterLookups(const Settings& settings, client::Network& network, client::Client::Warn warn);

  // The brokers and the topic, which a broker creates if it is missing and that is allowed.
  absl::StatusOr<kafka::MetadataResponse> Metadata();
  // For a producer without transactions.
  absl::StatusOr<ProducerStamp> NewProducerId();
  // Leaves a broker whose metadata may be stale.
  void SwitchBroker();

 private:
  client::Client& Connect();
  void OnAttempt(const absl::Status& status);

  const Settings& settings_;
  client::Network& network_;
  const client::Client::Warn warn_;
  std::vector<client::Endpoint> addresses_;
  Millis timeout_;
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
