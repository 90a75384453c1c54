// Which brokers the controller has not seen for long. Another one votes in group 0 in the place of
// such a voter, which learns like any other broker when it comes back. After a recovery, dedicated
// controllers also take over the votes of brokers.
//
// Threads: one at a time. Pure: who is alive, and the time, are passed in.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "common/clock.h"
#include "common/ids.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam {

class VoterWatch {
 public:
  explicit VoterWatch(Duration dead_max) : dead_max_(dead_max) {}

  // Looks at the brokers; call it every second or so. The command that gives the vote of one that
  // has not been seen alive for `dead_max` to the live broker with the lowest id that has none;
  // nothing while all is well or nobody can take it. `live` is who the controller sees.
  std::optional<std::string> Look(const MetadataImage& image, const std::set<NodeId>& live,
                                  MonoTime now);
  // Who had not been seen alive for `dead_max` then.
  const std::set<NodeId>& dead() const { return dead_; }
  // Another controller has looked meanwhile: what was seen before is forgotten.
  void Reset();

 private:
  void Count(const MetadataImage& image, const std::set<NodeId>& live, MonoTime now);

  const Duration dead_max_;
  std::map<NodeId, MonoTime> away_since_;  // Brokers and voters that are not alive.
  std::set<NodeId> dead_;                  // Those that were away for `dead_max_`.
};

}  // namespace garam
