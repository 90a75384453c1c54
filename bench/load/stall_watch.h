// Writes to every partition of a topic through broker failures, and reports the write stalls.
//
// Threads: the caller's; the call blocks.
#pragma once

#include <string>
#include <vector>

#include "client/async/requests.h"
#include "common/status.h"

namespace garam::experiment {

// Prints {"stall_ms":…} once the writes have begun, and then for each line of the standard input.
// The value is the longest time between two acknowledgements of a partition since the last report.
// Returns at the end of the input.
absl::Status WatchStalls(const std::vector<async::Endpoint>& bootstrap, const std::string& topic);

}  // namespace garam::experiment
