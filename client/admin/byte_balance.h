// Moves replicas from brokers with more bytes to brokers with fewer (docs/brokers.md, "How reassign
// plans"). The time is about linear in the number of replicas.
//
// Threads: any.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/functional/function_ref.h"

namespace garam::admin {

struct SizedPartition {
  std::vector<int32_t>* replicas = nullptr;  // Changed in place.
  int64_t bytes = 0;                         // The size of one replica; must be positive.
  bool may_move = true;
};

// Whether the replica on broker `from` may move to broker `to`. It must be false unless `replicas`
// has `from` and lacks `to`.
using MoveRule =
    absl::FunctionRef<bool(const std::vector<int32_t>& replicas, int32_t from, int32_t to)>;

// Balances the bytes of `brokers`. Replicas on other brokers stay. A second call changes nothing.
void BalanceBytes(std::vector<SizedPartition> partitions, const std::vector<int32_t>& brokers,
                  MoveRule allows);

}  // namespace garam::admin
