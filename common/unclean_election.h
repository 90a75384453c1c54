// What the handler of ElectLeaders and the replicas both know of a requested unclean election.
#pragma once

#include <chrono>

namespace garam {

// How long a replica acts on the request. A request that has failed must not give up records later.
inline constexpr std::chrono::seconds kUncleanRequestLasts{5};

}  // namespace garam
