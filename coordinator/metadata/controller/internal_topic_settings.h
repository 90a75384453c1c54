// The defaults for creating an internal topic, used where the request gives no value.
//
// Threads: plain values.
#pragma once

#include <cstdint>
#include <optional>

namespace garam {

struct InternalTopicSettings {
  int32_t partitions = 50;
  // If unset, the defaults for ordinary topics apply.
  std::optional<int32_t> replication_factor{};
  std::optional<int32_t> min_insync_replicas{};
  int32_t segment_bytes = 104857600;
};

}  // namespace garam
