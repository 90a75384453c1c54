// Reads a whole topic after all producers have stopped.
//
// Threads: blocks the calling thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "cli/experiment/history.h"
#include "client/async/requests.h"

namespace garam::experiment {

// Returns the final read (Call::Kind::kFinal) of each partition. A read covers the whole log and
// comes from a single leader. Partitions that are not finished by `deadline_ns` are omitted.
// `state` must contain the topic. If `leader` is given, only the partitions that it leads in
// `state` are read.
std::map<int32_t, Call> ReadFinalLogs(const std::string& topic, const async::ClusterState& state,
                                      int64_t deadline_ns, int32_t leader = -1);

}  // namespace garam::experiment
