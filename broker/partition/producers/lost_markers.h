// Keeps a transaction whose marker was lost from getting the result of a later transaction
// (docs/design/recovery.md#transactions).
//
// Threads: any. Pure.
#pragma once

#include <optional>

#include "broker/partition/producers/producer_state.h"
#include "common/ids.h"
#include "common/types/term_rows.h"
#include "raft/core.h"

namespace garam {

// Whether the leader's log, which has `terms`, may lack committed records that followed `offset`.
bool MayLackRecordsAfter(Offset offset, const TermRows& terms, const raft::Core& leader);

// How a batch relates to the transaction that its producer has open in the partition.
enum class TransactionMatch {
  kContinues,   // Append the batch.
  kAbortFirst,  // The batch may belong to another transaction, and must not commit the open one.
  kReject,      // Its records would join a transaction that can no longer commit.
};

// `may_lack_marker` is MayLackRecordsAfter the transaction's first offset. A commit marker may
// come with its coordinator's TransactionState::no_abort_after.
TransactionMatch MatchTransaction(const ProducerBatch& batch, const ProducerState::Open& open,
                                  bool may_lack_marker,
                                  std::optional<Offset> no_abort_after = std::nullopt);

}  // namespace garam
