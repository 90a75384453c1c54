// The duration of a requested unclean election, shared by the ElectLeaders handler and the
// replicas.
#pragma once

#include <chrono>

namespace garam {

// How long a replica acts on the request. A request that has failed must not discard records later.
inline constexpr std::chrono::seconds kUncleanRequestDuration{5};

}  // namespace garam
