// Limits that ensure that every accepted entry can be replicated.
#pragma once

#include <cstddef>

namespace garam::raft {

// The largest entry. Brokers of the first release reject frames above 128 MiB, and an entry is
// never split across frames.
inline constexpr size_t kEntryBytesMax = size_t{127} << 20;

}  // namespace garam::raft
