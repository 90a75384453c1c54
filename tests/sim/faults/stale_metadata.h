// Injects stale metadata. From time to time, a transaction coordinator's broker receives no entries
// of the metadata log for some seconds, while everything else works. Meanwhile a topic is created,
// and transactions write to it.
//
// Threads:   the world's.
// Ownership: the constructor's arguments must outlive it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "tests/sim/records/workload.h"
#include "tests/sim/world/network.h"
#include "tests/sim/world/node.h"
#include "tests/sim/world/world.h"

namespace garam::sim {

class StaleMetadata {
 public:
  StaleMetadata(World& world, Network& network, Workload& workload,
                const std::vector<std::unique_ptr<SimNode>>& nodes)
      : world_(world), network_(network), workload_(workload), nodes_(nodes) {}

  void Start() { BeginSoon(); }
  // Every broker receives the metadata again, and no more topics are added.
  void Stop();

 private:
  void BeginSoon();
  void Begin();
  void End();
  void UseOnceCreated(const std::string& topic);

  World& world_;
  Network& network_;
  Workload& workload_;
  const std::vector<std::unique_ptr<SimNode>>& nodes_;
  SimNode* stale_ = nullptr;
  int topics_ = 0;
  bool stopped_ = false;
};

}  // namespace garam::sim
