// The load of an experiment. It produces to every partition of a topic at a steady rate, consumes
// the records, and commits the offsets for a group. It keeps a ledger for each partition, and
// records changes of leaders and ISRs.
//
// Threads: one.
// Errors:  none while it runs. A rejected request is retried until it succeeds.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "cli/experiment/ledger.h"
#include "cli/experiment/librdkafka_producer.h"
#include "cli/experiment/probe.h"
#include "client/async/batch.h"
#include "client/async/leader_router.h"

namespace garam::experiment {

struct TrafficOptions {
  std::string topic;
  std::string group;  // The group that commits the consumed offsets.
  int16_t acks = -1;
  double records_per_s = 1000;  // Over all partitions.
  ProducerStamp producer{};     // Without an id, a retry may create duplicates.
};

class Traffic {
 public:
  // A partition's leader and ISR from `at_ns` on, according to the metadata.
  struct Change {
    int64_t at_ns = 0;
    int32_t leader = -1;
    int32_t epoch = -1;
    std::vector<int32_t> isr;
  };
  struct Partition {
    Ledger ledger;
    std::vector<Change> changes;  // Never empty.

    const Change& now() const { return changes.back(); }
  };
  struct Gaps {
    std::vector<Ledger::Gaps> partitions;
    GapTracker::Window commits;
  };

  // `state` must contain the topic, with a leader for every partition.
  Traffic(TrafficOptions options, const async::ClusterState& state);
  ~Traffic();

  // Produces with librdkafka instead of the built-in client. `properties` have the names of Kafka's
  // producer. Call it before any other method.
  absl::Status UseLibrdkafka(const client::Properties& properties);

  // Runs until `is_done` returns true. Returns false if `deadline_ns` passes first.
  bool RunUntil(int64_t deadline_ns, absl::FunctionRef<bool()> is_done);

  const TrafficOptions& options() const { return options_; }
  // False with librdkafka, which retries a rejected request without reporting it.
  bool sees_rejections() const { return librdkafka_ == nullptr; }
  // An error if the producer has failed for good.
  absl::Status Check() const {
    return librdkafka_ == nullptr ? absl::OkStatus() : librdkafka_->FatalError();
  }
  const std::vector<Partition>& partitions() const { return partitions_; }
  // The latest metadata, and when it arrived.
  const async::ClusterState& cluster() const { return cluster_; }
  int64_t metadata_ns() const { return metadata_ns_; }
  // True if every replica is in sync and the metadata lists `broker`.
  bool IsRecovered(int32_t broker) const;
  // The broker that coordinates the group.
  int32_t coordinator();
  // Sends no metadata requests to these brokers.
  void AvoidForMetadata(std::set<int32_t> brokers) {
    router_->AvoidForMetadata(std::move(brokers));
  }
  // See Ledger::OnReread.
  void OnReread(size_t partition, const Call& log) {
    partitions_[partition].ledger.OnReread(log.runs);
  }

  // Probes a broker until StopProbe, which returns the time of its last response.
  void StartProbe(int32_t broker);
  int64_t StopProbe();

  // Returns the longest stalls since the last call.
  Gaps Cut();

  // Stops producing, reads every partition from start to end, and checks the records. Fails if that
  // is not done by `deadline_ns`. Afterwards, only the measurements may be read.
  absl::StatusOr<RecordCounts> Verify(int64_t deadline_ns);

 private:
  class Writer;
  class Reader;
  class Committer;

  void OnMetadata(const async::ClusterState& state, int64_t now_ns);

  const TrafficOptions options_;
  async::Poller poller_;
  async::ClusterState cluster_;
  int64_t metadata_ns_ = 0;
  const int64_t record_interval_ns_;  // Between two records, over all partitions.
  std::vector<Partition> partitions_;
  std::vector<std::unique_ptr<Writer>> writers_;
  std::vector<std::unique_ptr<Reader>> readers_;
  std::unique_ptr<Committer> committer_;
  std::unique_ptr<LibrdkafkaProducer> librdkafka_;  // Null with the built-in client.
  std::unique_ptr<async::LeaderRouter> router_;
  std::unique_ptr<Probe> probe_;
  size_t commit_channel_ = 0;
};

}  // namespace garam::experiment
