// The failures that a majority of replicas tolerates.
#pragma once

#include <cstddef>

namespace garam {

// Whether a majority of `replicas` survives more failed brokers than a majority of `others`. This
// holds for 3 and 2, but not for 4 and 3.
constexpr bool ToleratesMoreFailures(size_t replicas, size_t others) {
  return (replicas + 1) / 2 > (others + 1) / 2;
}

}  // namespace garam
