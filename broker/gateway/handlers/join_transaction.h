// Whoever writes to a partition in a transaction has it belong to the transaction first (KIP-890),
// or no marker would ever end the transaction there.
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
#include "common/transaction_join.h"

namespace garam {

// What a request's version knows of KIP-890.
enum class JoinMode {
  kVerify,           // The client has added its partitions before.
  kVerifyAbortable,  // The same, and it knows TRANSACTION_ABORTABLE.
  kAdd,              // The write itself adds them.
};

// For a request whose versions learned of these one after the other.
inline JoinMode JoinModeOf(int16_t version, int16_t first_that_knows_abortable,
                           int16_t first_that_adds) {
  if (version >= first_that_adds) return JoinMode::kAdd;
  return version >= first_that_knows_abortable ? JoinMode::kVerifyAbortable : JoinMode::kVerify;
}

// A partition that a request writes to.
struct JoiningPartition {
  std::shared_ptr<Partition> partition;
  int32_t base_sequence = -1;  // Of the request's batch; offsets have none.
};

using JoinedPartitions = std::vector<absl::StatusOr<TransactionPermit>>;
using JoinedDone = absl::AnyInvocable<void(JoinedPartitions) &&>;

// Asks the transaction's coordinator about those of `partitions`, which are on this broker, that
// the producer has not written to in this transaction. For each the permit to write with, or the
// error as the client is to hear it; `again` where the coordinator does not come to answer. `join`
// is without partitions. `done` is called at once where nobody has to be asked.
void JoinTransactionOnce(const RequestPtr& request, TransactionJoin join, JoinMode mode, Errc again,
                         std::vector<JoiningPartition> partitions, MonoTime deadline,
                         JoinedDone done);

}  // namespace garam
