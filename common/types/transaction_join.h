// A request to a transaction coordinator to add partitions to a producer's transaction, or to
// verify that they are part of it.
//
// Threads: plain values.
#pragma once

#include <string>
#include <vector>

#include "common/types/topic_partition.h"
#include "common/types/transaction.h"

namespace garam {

struct TransactionJoin {
  std::string transactional_id{};
  ProducerIdentity producer{};
  std::vector<TopicPartition> partitions{};
  // True: only verify the partitions. False: add them to the transaction (KIP-890).
  bool verify_only = false;

  friend bool operator==(const TransactionJoin&, const TransactionJoin&) = default;
};

}  // namespace garam
