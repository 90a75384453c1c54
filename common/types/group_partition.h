// Which partition of __consumer_offsets coordinates a group, and which of __transaction_state a
// transactional id. The hash is Java's String.hashCode of the name, without its sign bit.
//
// Kafka takes the absolute value instead, so it usually chooses another partition for a negative
// hash. The rule must not change, because stored offsets and transactions would not be found.
#pragma once

#include <cstdint>
#include <string_view>

namespace garam {

// `partitions` > 0. A name that is not UTF-8 gets some partition, always the same.
int32_t GroupPartition(std::string_view group, int32_t partitions);

}  // namespace garam
