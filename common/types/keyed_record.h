// A record that the broker itself keeps in a compacted topic.
#pragma once

#include <optional>

#include "common/bytes.h"
#include "common/ids.h"

namespace garam {

struct KeyedRecord {
  Bytes key{};
  std::optional<Bytes> value{};  // Unset for a tombstone.
  Offset offset{-1};             // Set only for a record that was read from the log.
};

}  // namespace garam
