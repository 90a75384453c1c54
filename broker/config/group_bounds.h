// The range that the broker keys group.TYPE.min.* and group.TYPE.max.* allow for a group's
// configuration.
//
// Threads: any. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/config/broker_config.h"

namespace garam {

// The static value of a broker key, or its default. The key must have a default.
std::string StaticBrokerValue(const BrokerConfig& broker, std::string_view key);

struct GroupConfigBounds {
  int64_t min = 0;
  int64_t max = 0;  // Below `min` if the broker's keys contradict each other.
};

// The bounds of a group key such as share.session.timeout.ms, or nothing if it has none.
std::optional<GroupConfigBounds> GroupConfigBoundsOf(const BrokerConfig& broker,
                                                     std::string_view key);

}  // namespace garam
