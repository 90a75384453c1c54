// Chooses a witness (docs/design/witness.md) for each partition with an even number of replicas: a
// live broker that has no replica of that partition.
//
// Threads: one at a time. Pure: the caller passes in the live brokers.
#pragma once

#include <cstddef>
#include <set>
#include <string>

#include "common/ids.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam {

inline constexpr size_t kWitnessesPerCommandMax = 1000;

// Returns the command that assigns missing witnesses, and replaces those whose broker is
// unregistered, drained or `dead`. Witnesses are spread evenly and, if possible, placed in racks
// without a replica. The command is empty if nothing needs to change, if no broker is eligible, or
// if a broker does not support witnesses.
std::string PlanWitnesses(const MetadataImage& image, const std::set<NodeId>& live,
                          const std::set<NodeId>& dead);

class WitnessWatch {
 public:
  // Calls PlanWitnesses, unless its last result was empty and the inputs are unchanged. Call it
  // about once a second, and after topics are created or reassigned.
  std::string Plan(const MetadataImage& image, const std::set<NodeId>& live,
                   const std::set<NodeId>& dead);

 private:
  struct Inputs {
    LogIndex index{};
    std::set<NodeId> live{};
    std::set<NodeId> dead{};
    friend bool operator==(const Inputs&, const Inputs&) = default;
  };
  Inputs settled_;  // The inputs of the last plan that was empty.
};

}  // namespace garam
