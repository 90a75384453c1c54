// Ensures that a partition belongs to a transaction before a transactional write to it (KIP-890).
// Otherwise no marker would ever end the transaction in that partition.
//
// Threads: the request's shard.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "broker/gateway/request.h"
#include "broker/partition/partition.h"
#include "common/status.h"
#include "common/types/transaction_join.h"

namespace garam {

// The parts of KIP-890 that a request's version supports.
enum class JoinMode {
  kVerify,           // The client has already added its partitions.
  kVerifyAbortable,  // The same, and the client understands TRANSACTION_ABORTABLE.
  kAdd,              // The write itself adds them.
};

// The mode of a request's `version`, given the first version of its API that has each feature.
inline JoinMode JoinModeOf(int16_t version, int16_t first_that_knows_abortable,
                           int16_t first_that_adds) {
  if (version >= first_that_adds) return JoinMode::kAdd;
  return version >= first_that_knows_abortable ? JoinMode::kVerifyAbortable : JoinMode::kVerify;
}

// A partition that a request writes to.
struct JoiningPartition {
  std::shared_ptr<Partition> partition;
  int32_t base_sequence = -1;  // From the request's batch; -1 for an offset commit.
};

using JoinedPartitions = std::vector<absl::StatusOr<TransactionPermit>>;
using JoinedDone = absl::AnyInvocable<void(JoinedPartitions) &&>;

// Asks the transaction coordinator to verify or add those of the local `partitions` that the
// producer has not yet written to in this transaction. `done` gets, for each partition, a write
// permit or the error for the client. That error is `retry_error` if the coordinator is unavailable
// or does not respond in time. `join.partitions` must be empty. If the transaction is open in all
// partitions, the coordinator is not asked.
void JoinTransactionOnce(const RequestPtr& request, TransactionJoin join, JoinMode mode,
                         Errc retry_error, std::vector<JoiningPartition> partitions,
                         MonoTime deadline, JoinedDone done);

}  // namespace garam
