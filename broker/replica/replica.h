// One member of one Raft group on this broker: joins the pure raft::Core to its storage::Log. It
// carries out each Ready in order (persist, send, send when durable), and tells its owner (a
// partition, or the cluster metadata) what happened.
//
// Threads:   the shard's executor only.
// Ownership: owns the core and the log; the shard and the owner outlive it.
// Errors:    a failed write or sync is final: the replica stops
//            acknowledging, steps down, and OnStorageFailed is called once.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "broker/peers/peers.h"
#include "broker/replica/catch_up_pacer.h"
#include "broker/replica/tail_memory.h"
#include "broker/replica/unflushed_flag.h"
#include "broker/replica/write_timer.h"
#include "common/clock.h"
#include "common/ids.h"
#include "common/lifetime.h"
#include "common/types/log_entry.h"
#include "raft/core.h"
#include "storage/log/log.h"

namespace garam {

class LogCopy;
class Shard;

// What an entry in memory takes beside its payload, more or less.
inline constexpr size_t kTailEntryBytes = 128;

// Whether any of `entries` holds records.
bool HasBatch(const std::vector<LogEntry>& entries);

// What a replica tells its owner. Called on the shard; an event may propose, but must not destroy
// the replica.
class ReplicaEvents {
 public:
  virtual ~ReplicaEvents() = default;
  // Role, term or known leader changed.
  virtual void OnRole() = 0;
  // These entries were appended to this replica's log, by itself as leader or from its leader.
  virtual void OnAppended(const std::vector<LogEntry>& entries) = 0;
  // Entries at `from` and above are gone; the log then ended before `next_offset`.
  virtual void OnTruncated(LogIndex from, Offset next_offset) = 0;
  virtual void OnCommitted(LogIndex commit) = 0;
  // At the end of a turn that touched this replica: matches may have moved.
  virtual void OnProgress() = 0;
  virtual void OnStorageFailed(const absl::Status& reason) = 0;
  // After OnStorageFailed for an error that passes, as a full disk: it has.
  virtual void OnStorageFree() = 0;
  // The log is damaged, and the leader has what it held: the owner is to close this replica, and
  // to begin another one in its place. Once.
  virtual void OnReplaceable() = 0;
  // A node of the cluster became reachable, or no longer is. OnProgress follows where that matters.
  virtual void OnNode(NodeId node, bool reachable) = 0;
  // What the entries up to some committed one have made, be it above the copy's end: it goes beside
  // a copy of the log. An error: the copy must wait.
  virtual absl::StatusOr<std::string> SnapshotForCopy() const;
  // This came beside a copied log: keep it on stable storage.
  virtual void KeepSnapshot(std::string snapshot,
                            absl::AnyInvocable<void(const absl::Status&) &&> done);
  // The log has been replaced by a copy of the leader's; all of it is committed.
  virtual void OnInstalled() = 0;
  // Records below `before` may be gone from the log: compaction has replaced its segments there.
  virtual void OnCompacted(Offset /*before*/) {}
  // `bytes` of the log have been copied here from `from`: when more may be (see
  // ReplicationThrottle). Asked again then, with 0 bytes.
  virtual MonoTime CopyAgainAt(NodeId /*from*/, size_t /*bytes*/) { return {}; }
  // Whether no client waits for `follower` to catch up. Only a leader asks.
  virtual bool CommitsWithout(NodeId /*follower*/) const { return false; }
  // This node led when the core gave `round` to whoever asked.
  virtual void OnStillLeader(uint64_t /*round*/) {}
};

class Replica final : public storage::LogObserver {
 public:
  // Without a core and a log until Attach; a log wants its observer when it is opened.
  Replica(Shard& shard, RaftGroupId group, ReplicaEvents& events);
  ~Replica() override;
  Replica(const Replica&) = delete;
  Replica& operator=(const Replica&) = delete;

  // Once. `log` was opened with this replica as its observer; `noted`: it is on record as unflushed
  // in this run of the machine. Joins the shard.
  void Attach(std::unique_ptr<raft::Core> core, std::unique_ptr<storage::Log> log,
              bool noted = false);

  RaftGroupId group() const { return group_; }
  // The partition as log lines name it (`orders-3`). After Attach.
  std::string name() const { return storage::PartitionName(log_->identity()); }
  ReplicaEvents& events() const { return events_; }
  // Whether Attach has been called: there is a core and a log.
  bool attached() const { return core_ != nullptr; }
  raft::Core& core() { return *core_; }
  const raft::Core& core() const { return *core_; }
  storage::Log& log() { return *log_; }
  const storage::Log& log() const { return *log_; }

  bool leads() const { return core_->is_leader(); }
  // Leads, and an entry of its own term has committed: what it says of the group is true.
  bool confirmed() const { return core_->confirmed(); }
  // Whether it has entries to write, or has written batches recently: clients may be waiting for
  // it.
  bool IsActive() const;
  // How long appends of this replica as leader have taken to be committed, of those that were
  // timed.
  struct CommitTimes {
    int64_t count = 0;
    Duration sum{};
  };
  const CommitTimes& commit_times() const { return commit_times_; }
  // Whether the log has failed permanently.
  bool failed() const { return failed_; }
  // Whether the log rejects writes until an error clears, as on a full disk.
  bool held() const { return held_; }

  // From the next write on: when segments end, what counts as stored (at once, or once it is on
  // record that the log may be unflushed), and how elections may end. After Attach.
  void SetOptions(const storage::LogOptions& log, raft::Stage stage, bool unclean_election);

  // Appends as leader of `term`; what was proposed is persisted and sent at the end of the turn.
  // Returns the index of the first entry. kNotLeader, kThrottled, kStorage.
  absl::StatusOr<LogIndex> Propose(Term term, std::vector<LogEntry> entries);
  // Asks the group whether this replica still leads; OnStillLeader says when it did. kNotLeader.
  absl::StatusOr<uint64_t> AskStillLeader();
  // Hands the leadership to `target`, kNoNode: to the best one, when it is here to be given.
  void HandOver(NodeId target);
  // As raft::Core::RequestUncleanElection.
  void RequestUncleanElection();
  // Steps down, and returns true, if this leader needs the voters on the nodes `lost`. Those nodes
  // respond but no longer have their replicas, so the Raft core counts them as reachable.
  bool StepDownWithout(const std::set<NodeId>& lost);
  // As raft::Core::SeizeLeadership. kStorage if the log cannot be written now.
  absl::Status SeizeLeadership(Term term, std::vector<LogEntry> entries);
  // As raft::Core::RestoreCommit. Returns whether the commit index has risen.
  bool RestoreCommit(LogIndex commit);
  // Copies the committed entries of another replica, unless a copy is in progress.
  void CopyFrom(NodeId node);

  // A message of this group from `from`; the Ready it makes is carried out by EndTurn.
  void Step(NodeId from, raft::Message message);
  // Carries out everything the core has ready. The shard calls it at the end of a turn.
  void Drain();
  // Asks the shard to call Drain at the end of this turn.
  void MarkDirty();

  // For the shard, which bounds the memory of all its replicas. Reads entries for a follower, and
  // ends the read in CatchUpWindows. False, without that, if the core no longer wants them.
  bool ServeRead(const raft::ReadRequest& request);
  // TailMemory has room for what it refused.
  void Resume();
  // As raft::Core::EvictTail.
  void EvictTail(LogIndex limit);

  // What compaction has made of sealed segments takes their place; as storage::Log::Replace. What
  // is gone from them, followers get no more as entries.
  absl::Status ReplaceSegments(storage::CleanedSegment cleaned);
  // Nothing at or above this may be compacted here.
  LogIndex CompactBefore() const;
  // Of any entry of the log, also where compaction has come by.
  Term TermAt(LogIndex index) const;

  // A part of the log for a member that is far behind. kNotLeader, kNotFound.
  void GiveCopy(const CopyRequest& request, CopyDone done);
  // Has the log replaced; called by its LogCopy. kAborted when it no longer makes sense.
  void Install(std::unique_ptr<storage::SegmentInstall> install, std::string snapshot,
               storage::Log::InstallDone done);
  // Entries below `index` are in a snapshot on stable storage: forgets them in whole segments.
  void DropBefore(LogIndex index);
  // As storage::Log::KeepFrom.
  void KeepFrom(LogIndex index);

  // Committed entries [from, last], from memory or from the segments. After Close no answer comes.
  void ReadEntries(LogIndex from, LogIndex last, size_t bytes_max,
                   absl::AnyInvocable<void(absl::StatusOr<std::vector<LogEntry>>) &&> done);

  // Leaves the shard; `closed` runs when nothing of this replica is under way any more.
  void Close(Task closed);

  // storage::LogObserver
  void OnWritten(uint64_t seq) override;
  void OnDurable(uint64_t seq) override;
  void OnFailed(const absl::Status& status) override;
  void OnWritesHeld(const absl::Status& status) override;
  void OnWritesResumed() override;
  void OnDamaged(const absl::Status& status) override;

 private:
  void Carry(raft::Ready ready);
  void EvictReplicated();
  void CheckLogMatchesCore() const;
  void Persist(const raft::Ready& ready);
  void TimeCommit(LogIndex commit);
  void AskForReplacement();
  bool OthersHaveEverything() const;
  bool Postpone(NodeId from, raft::Append& append);
  void NoteAppended(const raft::Ready& ready, bool is_written);
  bool MayDelayCatchUp(NodeId follower) const;
  void ReadCopy(const CopyRequest& request, CopyDone done);
  void OnPieceRequested(NodeId follower, const CopyRequest::Piece& piece);
  void PaceRead(const raft::ReadRequest& request);
  void QueueRead(const raft::ReadRequest& request);
  TailMemory::Usage MeasureTail() const;
  void ReportTail();
  void ReleaseMemory();
  void DropPrefix();
  void ReplaceLog(std::unique_ptr<storage::SegmentInstall> install, storage::Log::InstallDone done);
  absl::Status TakeInstalled();
  Offset OffsetBefore(const std::vector<LogEntry>& entries) const;

  Shard& shard_;
  const RaftGroupId group_;
  std::unique_ptr<raft::Core> core_;
  std::unique_ptr<storage::Log> log_;
  ReplicaEvents& events_;
  MonoTime active_until_{};
  bool dirty_ = false;
  bool failed_ = false;
  bool held_ = false;
  bool closed_ = false;
  bool replaceable_ = false;  // The owner knows that another replica is to take this one's place.
  bool installing_ = false;   // The log is being replaced: the core must not change it.
  std::shared_ptr<LogCopy> copy_;
  // A follower's last request for a piece, and how often it has gone back in that segment.
  struct CopyProgress {
    LogIndex segment;
    int64_t position = -1;
    uint64_t repetitions = 0;
  };
  std::map<NodeId, CopyProgress> copy_progress_;
  CatchUpPacer pacer_;
  TailMemory::Usage reported_;
  // The last append for which there was no room, without its entries, and its sender.
  std::optional<std::pair<NodeId, raft::Append>> postponed_;
  std::optional<UnflushedFlag> unflushed_;  // Set by Attach.
  WriteTimer until_committed_;              // On a leader, by log index.
  WriteTimer until_written_;                // On a follower, by the Ready's sequence number.
  CommitTimes commit_times_;
  TimerId replacement_timer_ = kNoTimer;  // Armed while damaged and not replaceable yet.
  Lifetime lifetime_;                     // Ended by Close.
};

}  // namespace garam
