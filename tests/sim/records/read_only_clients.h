// The clients of read-only replicas, in every run. They check that such a replica serves only
// committed records, lets a consumer wait beyond its end, rejects writes, and runs groups without
// storing them, but only if it has the offsets that were committed while it was down.
//
// Threads:   the world's.
// Ownership: the constructor's arguments must outlive it.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/checks/oracle.h"
#include "tests/sim/records/workload.h"
#include "tests/sim/world/node.h"
#include "tests/sim/world/world.h"

namespace garam::sim {

class ReadOnlyClients {
 public:
  ReadOnlyClients(World& world, Oracle& oracle, Workload& workload,
                  const std::vector<std::unique_ptr<SimNode>>& nodes)
      : world_(world), oracle_(oracle), workload_(workload), nodes_(nodes) {}

  // Draws no random number until a replica is read-only.
  void Start();
  void Stop() { stopped_ = true; }
  // Fails the run if a replica has stored a group that was joined without a majority.
  void CheckNothingStored();

  size_t reads() const { return reads_; }

 private:
  void RecordMissedCommits(RaftGroupId group);
  void CheckHasMissedCommits(const SimNode& node, const Replica& replica);
  void Visit(SimNode& node, DataPartition& partition);
  void Read(DataPartition& partition);
  void Produce(SimNode& node, DataPartition& partition);
  void Join(SimNode& node, DataPartition& partition);
  void Sync(SimNode& node, const Workload::Target& target, const std::string& group,
            const JoinAnswer& joined);

  World& world_;
  Oracle& oracle_;
  Workload& workload_;
  const std::vector<std::unique_ptr<SimNode>>& nodes_;
  // The last committed entry of each offsets partition when each node was last seen down.
  std::map<std::pair<NodeId, RaftGroupId>, LogIndex> missed_;
  bool stopped_ = false;
  size_t groups_ = 0;
  size_t reads_ = 0;
};

}  // namespace garam::sim
