// The nodes of other clusters that this node has met in the last few seconds.
//
// Threads: any.
#pragma once

#include <map>
#include <string>

#include "common/clock.h"
#include "common/mutex.h"
#include "coordinator/metadata/image/formation_types.h"

namespace garam {

class ClusterConflicts {
 public:
  // Logs an error once the conflict has lasted: an unused cluster is given up before that.
  void Record(const FormationStatus& own, const FormationStatus& other, MonoTime now);
  void Forget(NodeId node);

  // The message of one conflict; empty if there is none.
  std::string Describe(MonoTime now) const;
  // Whether one of the clusters comes from another configuration; see HaveSameConfiguration.
  bool HasUnrelatedCluster(MonoTime now) const;

 private:
  struct Conflict {
    MonoTime log_at{};
    MonoTime expires_at{};
    std::string message{};
    bool is_unrelated = false;
  };

  mutable Mutex mutex_;
  std::map<NodeId, Conflict> conflicts_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace garam
