// Writes to every partition of a topic at a steady rate and reads it all, as an idempotent producer
// and a consumer with a group do, and keeps the ledgers. The cluster is watched meanwhile.
//
// Threads: one.
// Errors:  none while it runs: what a cluster refuses is tried again until it is taken.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "cli/experiment/application.h"
#include "cli/experiment/batch.h"
#include "cli/experiment/lanes.h"
#include "cli/experiment/ledger.h"
#include "cli/experiment/probe.h"

namespace garam::experiment {

struct TrafficOptions {
  std::string topic;
  std::string group;  // Commits what is read.
  int16_t acks = -1;
  double records_per_s = 1000;  // Over all partitions.
  ProducerStamp producer{};     // Without an id where what is sent again may be there twice.
};

class Traffic {
 public:
  // What the cluster said of a partition from then on.
  struct Change {
    int64_t at_ns = 0;
    int32_t leader = -1;
    int32_t epoch = -1;
    std::vector<int32_t> isr;
  };
  struct Partition {
    Ledger ledger;
    std::vector<Change> changes;  // One at least.

    const Change& now() const { return changes.back(); }
  };
  struct Gaps {
    std::vector<Ledger::Gaps> partitions;
    GapTracker::Window commits;
  };

  // `state` holds the topic, with a leader for every partition.
  Traffic(TrafficOptions options, const ClusterState& state);
  ~Traffic();

  // To be called before all else: writes go by librdkafka, with the settings of Kafka's producer.
  absl::Status WriteByLibrdkafka(const client::Properties& properties);

  // Goes on until `is_done` says so, or until `deadline_ns`: false then.
  bool RunUntil(int64_t deadline_ns, absl::FunctionRef<bool()> is_done);

  const std::vector<Partition>& partitions() const { return partitions_; }
  // The cluster's last answer, and when it came.
  const ClusterState& cluster() const { return cluster_; }
  int64_t looked_ns() const { return looked_ns_; }
  // Every replica is in sync, and `broker` is there.
  bool IsWholeWith(int32_t broker) const;
  // The broker that coordinates the group.
  int32_t coordinator();
  // Asks others than this broker how the cluster is; -1: anyone.
  void LookElsewhereThan(int32_t broker) { lanes_->LookElsewhereThan(broker); }

  // Probes a broker until StopProbe, which returns the time of its last response.
  void StartProbe(int32_t broker);
  int64_t StopProbe();

  // The longest silences since the last call.
  Gaps Cut();

  // Ends writing, then reads every partition from its beginning to its end. Fails where that is not
  // done by `deadline_ns`. Only what was measured can be asked for afterwards.
  absl::StatusOr<Account> Settle(int64_t deadline_ns);

 private:
  class Writer;
  class Reader;
  class Committer;

  void OnCluster(const ClusterState& state, int64_t now_ns);

  const TrafficOptions options_;
  Poller poller_;
  ClusterState cluster_;
  int64_t looked_ns_ = 0;
  const int64_t between_ns_;  // Two records of whichever partition.
  std::vector<Partition> partitions_;
  std::vector<std::unique_ptr<Writer>> writers_;
  std::vector<std::unique_ptr<Reader>> readers_;
  std::unique_ptr<Committer> committer_;
  std::unique_ptr<Application> application_;  // Null where the writers write.
  std::unique_ptr<Lanes> lanes_;
  std::unique_ptr<Probe> probe_;
  size_t committing_lane_ = 0;
};

}  // namespace garam::experiment
