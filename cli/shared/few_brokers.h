// The warning for a new topic that has two replicas but cannot survive a broker failure.
//
// Threads: one.
#pragma once

#include <string>

#include "client/core/client.h"

namespace garam::cli {

// Returns the warning without a line break. Empty unless the topic has two replicas in a cluster of
// two brokers: with three or more brokers, such a topic survives the loss of either replica.
std::string FewBrokersWarning(client::Client& client, const std::string& topic, int replicas);

}  // namespace garam::cli
