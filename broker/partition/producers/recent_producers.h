// A bounded map from producer id and epoch to state that a partition keeps only in memory.
#pragma once

#include <cstddef>

#include "absl/hash/hash.h"
#include "common/recent_map.h"
#include "common/types/transaction.h"

namespace garam {

struct ProducerIdentityHash {
  size_t operator()(const ProducerIdentity& producer) const {
    return absl::HashOf(producer.id, producer.epoch);
  }
};

template <class Value>
using RecentProducers = RecentMap<ProducerIdentity, Value, ProducerIdentityHash>;

}  // namespace garam
