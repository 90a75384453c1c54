// Runs one share group on the topic t0. At the end, it compares what the consumers saw with the
// committed logs of the topic, of __consumer_offsets and of the dead-letter topic.
//
// Threads:   the world's.
// Ownership: the constructor's arguments must outlive it.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "coordinator/groups/share/share_group_types.h"
#include "tests/sim/records/workload.h"
#include "tests/sim/shares/share_client.h"
#include "tests/sim/shares/share_ledger.h"

namespace garam::sim {

class ShareWorkload {
 public:
  // The longest time until a coordinator asks a new leader to write the waiting dead letters.
  static constexpr Duration kResumeTime = std::chrono::seconds(3);

  ShareWorkload(World& world, Oracle& oracle, Workload& workload,
                const std::vector<std::unique_ptr<SimNode>>& nodes, const Options& options)
      : world_(world), oracle_(oracle), workload_(workload), nodes_(nodes), options_(options) {}

  void Start();
  // The consumers vanish, and a missing dead-letter topic is created.
  void Stop();
  // The consumers return, and accept all records that are committed now. All brokers must be up.
  void Drain();

  // The partitions of __consumer_offsets, and of the dead-letter topic once the workload has asked
  // for it.
  const std::vector<Workload::Target>& targets() const { return targets_; }

  // Describes a record that waits for its dead letter or, after Drain, one that is not finished.
  // Returns "" if there is none. All brokers must be up.
  std::string Waiting();
  // Call it once Waiting is empty after Drain.
  void CheckOutcomes();

  size_t accepted() const;
  size_t letters() const;

 private:
  void CreateLetterTopic();
  void ConfigureGroup();
  bool MayHaveLostState();
  ShareLedger& LedgerOf(RaftGroupId group);
  // kMetadataGroup if no broker knows the partition.
  RaftGroupId GroupOf(const Workload::Target& target) const;
  // Visits the records that were committed since the last call.
  void ForEachNewRecord(const Workload::Target& target,
                        absl::FunctionRef<void(const RecordFields&)> visit);
  void OnGroupRecord(const RecordFields& record);
  void OnStored(int32_t partition, const absl::Status& parsed);
  void OnLetter(const RecordFields& record);

  World& world_;
  Oracle& oracle_;
  Workload& workload_;
  const std::vector<std::unique_ptr<SimNode>>& nodes_;
  const Options& options_;
  std::vector<Workload::Target> targets_;
  Workload::Target coordinator_;
  bool has_letter_topic_ = false;
  std::vector<std::unique_ptr<ShareClient>> clients_;
  std::map<RaftGroupId, ShareLedger> ledgers_;
  std::map<int32_t, StoredShareState> stored_;  // By partition.
  std::map<RaftGroupId, Offset> visited_;       // By ForEachNewRecord.
  std::map<RaftGroupId, Offset> drain_ends_;
};

}  // namespace garam::sim
