// Lists the groups of a cluster in batches that fit into one request to their coordinator.
//
// Threads: one.
// Errors:  none. A coordinator that is unavailable must not delay the letters, so its groups are
//          left out.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "absl/functional/function_ref.h"
#include "client/core/client.h"

namespace garam::dead_letters {

struct GroupBatch {
  int32_t coordinator = 0;
  bool are_share_groups = false;
  std::span<const std::string> groups{};
};

void ForEachGroupBatch(client::Client& client, absl::FunctionRef<void(const GroupBatch&)> visit);

}  // namespace garam::dead_letters
