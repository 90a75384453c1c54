// What clients can make the coordinators of one broker keep: bounded for each group, and for all of
// them together.
//
// Threads: any; no state.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "common/memory_budget.h"
#include "common/status.h"
#include "coordinator/groups/group_types.h"

namespace garam {

// Of a row or a member, beside its own text: nodes of maps, and strings that are there twice.
inline constexpr size_t kGroupRowBytes = 200;
// Of a task that a member of a streams group has.
inline constexpr size_t kTaskBytes = 512;

inline size_t BytesOf(const std::vector<ClassicProtocol>& protocols) {
  size_t bytes = 0;
  for (const ClassicProtocol& protocol : protocols) {
    bytes += sizeof(protocol) + protocol.name.size() + protocol.metadata.size();
  }
  return bytes;
}

inline size_t BytesOf(const std::vector<std::string>& names) {
  size_t bytes = 0;
  for (const std::string& name : names) bytes += sizeof(name) + name.size();
  return bytes;
}

// Whether there is room for `more` bytes in `memory` (null: always). Newcomers leave some to those
// that are there, which are not to fail because of them. kGroupFull.
inline absl::Status CheckGroupMemory(const MemoryBudget* memory, size_t more, bool newcomer) {
  constexpr size_t kReservedPart = 8;
  if (memory == nullptr || more == 0) return absl::OkStatus();
  const size_t reserved = newcomer ? memory->bytes_max() / kReservedPart : 0;
  if (memory->Fits(more + reserved)) return absl::OkStatus();
  return MakeError(Errc::kGroupFull,
                   "the broker has no more memory for groups: delete some, or raise "
                   "garam.memory.budget.bytes");
}

}  // namespace garam
