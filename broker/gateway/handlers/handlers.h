// What handlers have in common. Each API has a file of its own; see Request for how they answer.
#pragma once

#include "broker/gateway/access.h"
#include "broker/gateway/request.h"
#include "broker/partition/partition.h"
#include "common/clock.h"

namespace garam {

// Of a request that names none. By default Kafka's clients wait twice as long for an answer.
inline constexpr Duration kTimeLimit = Millis(15'000);

// Of the field IsolationLevel.
inline Isolation IsolationOf(int8_t level) {
  return level == 1 ? Isolation::kReadCommitted : Isolation::kReadUncommitted;
}

}  // namespace garam
