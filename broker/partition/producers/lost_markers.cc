#include "broker/partition/producers/lost_markers.h"

#include "raft/limits.h"

namespace garam {

bool MayLackRecordsAfter(Offset offset, const TermRows& terms, const raft::Core& leader) {
  Term later = leader.term();
  for (auto row = terms.rows().rbegin(); row != terms.rows().rend(); ++row) {
    if (raft::LossBetween(row->term, later)) return true;
    if (row->first_offset <= offset) break;
    later = row->term;
  }
  return false;
}

TransactionMatch MatchTransaction(const ProducerBatch& batch, const ProducerState::Open& open,
                                  bool may_lack_marker, std::optional<Offset> no_abort_after) {
  using enum TransactionMatch;
  if (batch.step == TransactionStep::kRecords) {
    if (batch.epoch > open.epoch) return kAbortFirst;
    // With transaction.version 2, the epoch identifies the transaction.
    return may_lack_marker && !batch.starts_at_zero ? kReject : kContinues;
  }
  if (batch.step != TransactionStep::kCommit) return kContinues;
  if (batch.raises_epoch) return batch.epoch > open.epoch + 1 ? kAbortFirst : kContinues;
  if (batch.decision_offset < Offset(0)) return kContinues;  // An operator has decided.
  // A recovered coordinator repeats a decision that this partition has long passed.
  const bool is_outdated =
      batch.decision_offset < open.decision_offset &&
      raft::LossBetween(Term(open.coordinator_epoch), Term(batch.coordinator_epoch));
  // Every transaction since the producer's last marker in this log was committed.
  const bool only_commits = no_abort_after && *no_abort_after <= open.decision_offset &&
                            open.decision_offset < batch.decision_offset;
  const bool may_lack_abort = may_lack_marker && !only_commits;
  return batch.epoch > open.epoch || may_lack_abort || is_outdated ? kAbortFirst : kContinues;
}

}  // namespace garam
