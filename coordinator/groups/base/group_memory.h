// Estimates and limits the memory that clients can make a broker's group coordinators use.
//
// Threads: any; no state.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "common/memory_budget.h"
#include "common/status.h"
#include "coordinator/groups/base/group_types.h"

namespace garam {

// The overhead of a stored record or a member, in addition to its strings: map nodes and copies of
// keys.
inline constexpr size_t kGroupEntryBytes = 200;
// The memory of one assigned task of a streams group.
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

// Checks that `more` bytes fit in `memory` (null: no limit). New members and groups may not use the
// last eighth of the budget, so that they cannot make existing ones fail. kGroupFull.
inline absl::Status CheckGroupMemory(const MemoryBudget* memory, size_t more, bool is_new) {
  constexpr size_t kReserveDivisor = 8;
  if (memory == nullptr || more == 0) return absl::OkStatus();
  const size_t reserved = is_new ? memory->bytes_max() / kReserveDivisor : 0;
  // An unused budget admits any size, and the states of a share subscription can have any size.
  if (more <= memory->bytes_max() && memory->Fits(more + reserved)) return absl::OkStatus();
  return MakeError(Errc::kGroupFull,
                   "the broker has no more memory for groups: delete groups, or raise "
                   "garam.memory.budget.bytes");
}

}  // namespace garam
