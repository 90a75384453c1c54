// A partition, as clients name it.
//
// Threads: plain values.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

namespace garam {

using TopicPartition = std::pair<std::string, int32_t>;

}  // namespace garam
