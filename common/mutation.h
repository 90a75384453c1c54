// Bugs on demand: each switch breaks one rule that replication stands on. The simulator's second
// build (GARAM_MUTATIONS) has them, to show that it would notice each; anywhere else they are
// nothing.
//
// Threads: the simulator's one sets and reads the switch.
#pragma once

#include <cstdint>

namespace garam {

enum class Mutation : uint8_t {
  kNone,
  // Raft. The code that they break names the pitfall (docs/design/raft-pitfalls.md).
  kBlindTruncate,         // Everything behind an append's start goes, without a conflict.
  kAckBeforeWritten,      // A follower answers before its disk has.
  kLeaderCountsEarly,     // A leader counts itself before its disk has.
  kCommitBeyondMessage,   // A follower commits what the message did not show to agree.
  kAckOwnLast,            // A follower acknowledges its own last index.
  kVoteIgnoresTerm,       // The longer log is better, whatever its last term.
  kVoteNotStored,         // Terms and votes stay in memory.
  kVoteReplyEarly,        // A vote leaves before it is durable.
  kVoteRequestEarly,      // A candidate asks, and counts itself, before its term is durable.
  kCommitOldTerm,         // Entries of older terms commit by counting.
  kNoNoop,                // A new leader appends nothing.
  kStepDownTruncates,     // A leader that steps down drops what is not committed.
  kEmptyAppendAcks,       // An append without news is acknowledged without looking at the disk.
  kFlushRacesTruncation,  // A write that is done speaks for entries that have been replaced.
  kNoJointStep,           // Voters are swapped at once.
  kOldConversation,       // A member that comes back is spoken to under an old number.
  kBlankVotes,            // A broker that has lost its disk votes as the old one.
  kNoCheckQuorum,         // A leader without a quorum stays.
  kSleepUntold,           // Followers are not told the last commit.
  kMatchGoesBack,         // An answer replaces what is known of a follower, also a refusal.
  kMembersOutliveLog,     // A copied log leaves the members in force that the old one had.
  // With a witness (raft/witness.h).
  kWitnessVotesForLaggard,  // It votes for whoever asks first, whatever it was told.
  kWitnessCountsEarly,      // It counts before it has stored the smaller replication set.
  kSetGrowsEarly,           // A replica is counted on before it has caught up.
  kWipedWitnessVotes,       // One that has lost its disk votes as the old one.
  // Around it.
  kDoubtIgnored,           // A log that lost its end votes like any other.
  kDoubtNotNoted,          // Nothing is on record before a written-only answer.
  kDigestsIgnored,         // A lost push is never made good.
  kNoRedial,               // A stream that is stuck one way is left alone.
  kProposalNotStored,      // A founder forgets what it has agreed to.
  kSyncSkipped,            // A log says durable without having synced.
  kNamesNotSynced,         // A new segment's name is not synced.
  kRecoveredTailUnsynced,  // Recovery calls durable what only the page cache has.
  kStaleOffsets,           // Offsets of what was truncated are not given out again.
  kIsrAssumed,             // A new leader puts replicas in the ISR before they have responded.
  kMinIsrIgnored,          // Acknowledged by fewer than min.insync.replicas.
  kReadUncommitted,        // Fetches see what is not committed.
  kRowNotAwaited,          // A log start drops what producers have sent before their row is stored.
  kProducersForgotten,     // A start does not learn from the log what producers have sent.
  kExpiryByOwnClock,       // A replica that has seen no time go by forgets nobody.
  kGroupsAnswerEarly,      // What groups keep is acknowledged before it is committed.
  kGroupsNotFollowed,      // Only the leader applies what groups keep.
  kRetentionAboveCommit,   // Retention also counts in what is not committed.
  kStartBeforeCommit,      // A log begins where an entry says that is not committed.
  kCleanPartSkipped,       // Compaction leaves what it has cleaned before as it is.
  kCompactsUncommitted,    // It does not look at what the others have.
  kUnopenedForgotten,      // A replica that finds the disk full is not opened later.
  // Transactions.
  kMarkersEarly,           // Partitions hear of a decision before it is committed.
  kUnknownMeansDeleted,    // A topic that stale metadata lacks for seconds gets no marker.
  kOpenOverlooked,         // The last stable offset passes the oldest open transaction.
  kSequencesNotTakenOver,  // Only a leader remembers what producers have sent.
  kTimeoutKeepsEpoch,      // Who is over its time may go on as if nothing had been.
  kMarkerAgain,            // A marker comes again, and ends the next transaction.
  kDecisionIgnored,        // The same where transactions share an epoch.
  kMarkerOvertaken,        // What was let in before a marker is taken behind it.
  kRewrittenIsCleaned,     // A start ends what was open in a segment that compaction rewrote.
  kPermitPerProducer,      // A later request restores the permit that a marker has withdrawn.
  kFirstBatchOvertaken,    // A new producer's second batch is stored before its refused first one.
  // Clusters that are formed again.
  kFoundersIgnored,    // Nodes with the same cluster id count as one cluster.
  kSecondClusterKept,  // Emptied voters stay in the unused cluster that they have formed.
  // Loss of a majority.
  kReadOnlyServesTail,     // A read-only replica treats its whole log as committed.
  kStaleOffsetsServed,     // A read-only replica serves groups although it has missed commits.
  kRecoveredTermRevealed,  // Replicas that a recovery left out learn its term.
  kRecoveryKeepsTerm,      // A recovery raises the term by one only.
  kRecoveryFromWorstLog,   // A recovery continues the shortest surviving log.
  kFencedAdmitted,         // A broker that was declared lost may connect again.
  kRecoveryFromOldImage,   // A broker plans a recovery although another has newer metadata.
  kUnknownDiskAdmitted,    // A lost disk that no survivor knew of joins the recovered cluster.
  kLearnerMissesLoss,      // A replica without a configuration misses the loss of its leader.
  // The append journal.
  kJournalNotSynced,           // Appends are durable although the journal was not synced.
  kJournalReusedEarly,         // A file is overwritten before its checkpoint has ended.
  kJournalOutlivesTruncation,  // The records of truncated entries stay valid.
  // Share groups.
  kShareAcknowledgedEarly,     // An acknowledgement gets its response before it is stored.
  kShareLeaderUnconfirmed,     // A leader delivers records without asking whether it still leads.
  kShareEarlierWriteConfirms,  // A write from before a fetch confirms that fetch.
  kShareOwnerIgnored,          // The coordinator stores the state of a leader that was replaced.
  kShareLockIgnored,           // A fetch acquires records that another member holds.
  kShareStartSkips,            // The start offset passes a released record.
  kShareLetterDropped,         // A record is archived although its dead letter was not stored.
  kShareCutAtLogEnd,           // A loaded state is cut only at the log end offset.
  kShareCutAtEpochStart,       // A loaded state loses the progress of its last epoch.
  kShareLoadSetsEpoch,         // A load marks the state as one of the new leader's log.
  kShareDelayForgotten,        // A new leader delivers delayed records at once.
  kShareDelayConstant,         // The delay of a record does not grow with its delivery count.
  kDegradedLeaderStays,        // A degraded leader does not resign.
  kHungLeaderFollowed,         // Followers do not replace a hung leader.
  kOneWayPeerIsUp,             // A peer that does not hear this node is not suspected.
  kDisksNotCompared,           // A disk is degraded although the others are as slow.
  kDegradedStaysInIsr,         // A follower with a degraded disk stays in the ISR.
  // Tiered storage.
  kRemoteEpochIgnored,       // A reader takes an object from before an unclean election.
  kRemoteAbortsOmitted,      // A remote read lists no aborted transactions.
  kUploadsUnstable,          // A segment with an open transaction is uploaded.
  kLocalDeletionUnverified,  // Local segments are deleted although their objects are missing.
  kDeletesAboveStart,        // An object is deleted although it has the log start offset.
  kGenerationReused,         // A late deletion removes the objects of a later enabling.
  kStartMarkerIgnored,       // An unclean leader keeps a log start whose objects are deleted.
  kTierNotCopied,            // A segment copy lacks the tier state.
  kCount,
};

#ifdef GARAM_MUTATIONS
inline Mutation mutation_on = Mutation::kNone;
inline bool Mutated(Mutation mutation) { return mutation_on == mutation; }
#else
constexpr bool Mutated(Mutation) { return false; }
#endif

}  // namespace garam
