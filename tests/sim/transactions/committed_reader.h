// A simulated consumer that reads one partition with read_committed, from the log start offset. It
// checks that no record is skipped, and passes each response to the oracle.
//
// Threads:   the world's.
// Ownership: the constructor's arguments must outlive it.
#pragma once

#include <optional>
#include <string>

#include "tests/sim/checks/oracle.h"
#include "tests/sim/records/workload.h"
#include "tests/sim/world/world.h"

namespace garam::sim {

class CommittedReader {
 public:
  struct Options {
    Workload::Target target;
    Duration every = Millis(40);
    bool compacted = false;  // Compaction leaves gaps in the offsets.
  };

  CommittedReader(World& world, Oracle& oracle, Workload& workload, Options options)
      : world_(world), oracle_(oracle), workload_(workload), options_(std::move(options)) {}

  void Start() { Tick(); }
  // Starts a final read of the whole log, so that every record is checked.
  void Stop();
  // True at the end of the log, which it reaches only when no transaction is open.
  bool settled() const;
  std::string ToString() const;

 private:
  void Tick();
  void Read();
  void OnResponse(uint64_t request, const Source& source, Offset start,
                  const absl::StatusOr<ReadResult>& result);

  World& world_;
  Oracle& oracle_;
  Workload& workload_;
  const Options options_;
  bool stopped_ = false;
  RaftGroupId group_{0};
  std::optional<Offset> next_;  // Unset: the log start offset.
  uint64_t request_ = 0;        // Responses to older requests do not move next_.
  MonoTime retry_at_{};
  std::string last_response_ = "nothing";
};

}  // namespace garam::sim
