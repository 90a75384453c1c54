// What must hold whatever happens, checked after every turn of every node and at every message: the
// safety of Raft (one leader a term, log matching, leader completeness, state machine safety,
// durability on a quorum, promises kept over restarts) and of Kafka's view of it (dense offsets,
// records that never change, acknowledgements that are kept).
//
// It sees all nodes at once, which no node can. It believes what a node's core says of its log, and
// holds the node to it at the next start.
//
// A recovery gives a group another history, which begins with the chosen replica's log. Replicas
// that the recovery left out may continue the earlier history, so each history has its own
// committed entries. A term belongs to exactly one history (oracle_histories.cc).
//
// Threads: the world's one.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "broker/partition/producers/producer_state.h"
#include "broker/peers/peers.h"
#include "broker/replica/replica.h"
#include "common/ids.h"
#include "raft/core.h"
#include "storage/format/frame.h"
#include "storage/format/tier_state.h"
#include "storage/kv/kv_store.h"
#include "tests/sim/transactions/transaction_model.h"
#include "tests/sim/world/world.h"

namespace garam::sim {

// What one record says of its key.
struct KeyChange {
  std::string key;
  Offset offset;
  bool gone = false;

  void ApplyTo(std::map<std::string, Offset>& live) const {
    if (gone) {
      live.erase(key);
    } else {
      live.insert_or_assign(key, offset);
    }
  }
};
// Of a batch that is not compressed; those without a key are left out.
std::vector<KeyChange> KeyChangesIn(std::string_view batch);

// The number of recoveries that precede `term`.
int HistoryOf(Term term);

// The histories that a replica's records may belong to. They differ only while a follower has the
// term of a recovery but none of its entries.
struct Source {
  RaftGroupId group;
  int first_history = 0;
  int last_history = 0;
};
Source SourceOf(const raft::Core& core);
Source SourceOf(const Partition& partition);

class Oracle {
 public:
  struct Options {
    int nodes = 3;
    bool unflushed = false;     // Partitions are in mode P.
    int64_t retention_ms = -1;  // Below 0: records never go by themselves, as by the next.
    int64_t retention_bytes = -1;
    bool compacted = false;      // Logs keep the last record of each key, and what is young.
    bool recoveries = false;     // Without this, a recovery is a violation.
    bool keeps_batches = false;  // For BatchWith.
  };

  Oracle(World& world, Options options) : world_(world), options_(options) {}

  // After a turn of `node`, for each of its open replicas.
  void Check(NodeId node, const Replica& replica);
  // Keeps a leader's entries for the next Check, by which they may be evicted or their log closed.
  void KeepNewEntries(NodeId node, const Replica& replica);
  // A message of `node` leaves; `kv` is its store. `is_hung`: the sender is a metadata replica
  // that believes that its disk hangs.
  void OnSend(NodeId node, const GroupMessage& message, storage::KvStore& kv, bool is_hung);
  // The process of `node` has ended; `power`: and so has its machine.
  void OnEnded(NodeId node, bool power);
  // True if an earlier process of `node` left unsynced entries in a log that has not opened since.
  bool HasUnopenedWrites(NodeId node) const;

  // The disk of `node` is gone: whatever comes back there is another member.
  void OnWiped(NodeId node);

  // These nodes will be declared lost, but keep their disks. Call it after OnWiped for the others.
  // The next recovery of each group must continue the best log that the remaining nodes have now.
  void OnLost(const std::set<NodeId>& nodes);

  // A bit of the node's log has flipped: its replica may begin anew, in doubt, once.
  void OnRotten(NodeId node, RaftGroupId group) { rotten_.insert({node, group}); }

  // The node has dropped its replica, which the group does not count on any more.
  void OnLeft(NodeId node, RaftGroupId group);
  // The group is deleted.
  void Forget(RaftGroupId group) { deleted_.insert(group); }
  bool IsDeleted(RaftGroupId group) const { return deleted_.contains(group); }

  // A produce was acknowledged: its record has this offset until a recovery drops it.
  void OnAcked(RaftGroupId group, Offset offset, uint64_t value, int min_isr);
  // A record that was served.
  void OnRead(const Source& source, Offset offset, uint64_t value, Offset high_watermark);
  // An answer to somebody who reads committed records only.
  void OnReadCommitted(const Source& source, const ReadResult& read);

  // The offset of each key's last committed record, unless that record is a tombstone.
  std::map<std::string, Offset> LiveKeys(RaftGroupId group);
  // What the node's log says of each key: the offset of its last record. The log is at its end.
  void CheckLive(NodeId node, RaftGroupId group, const std::map<std::string, Offset>& live);

  // Somebody asked for the log to begin at `start`; and it was said that it does.
  void OnTrim(RaftGroupId group, Offset start);
  void OnTrimmed(const Source& leader, Offset start);
  // A leader's log begins there.
  void CheckStart(RaftGroupId group, Offset start);

  // Tiered storage (oracle_tiers.cc).
  // The newest metadata has this setting for the group's topic.
  void OnTierConfig(RaftGroupId group, bool is_tiered);
  // An object with these batches is stored. There is at least one.
  void OnUploaded(RaftGroupId group, const std::vector<Bytes>& batches);
  // The responses to a fetch from `from`, which was below the replica's high watermark.
  void OnFetched(const Source& source, Offset from, const ReadResult& read);
  void OnOutOfRange(RaftGroupId group, Offset from);
  struct Search {
    std::optional<int64_t> timestamp_ms{};  // Unset: the largest one.
    Offset start;                           // The leader's offsets when the search began.
    Offset end;
  };
  void OnFound(const Source& source, const Search& search, const FoundOffset& found);
  // The last committed state of the latest history, or null.
  const storage::TierStatePtr& tier(RaftGroupId group) { return Latest(group).tier; }
  // The highest log start offset that one of the other histories has committed.
  Offset AbandonedStart(RaftGroupId group);
  // The leader epoch of a committed record of the latest history, or -1.
  Term EpochAt(RaftGroupId group, Offset offset);

  // The committed log of a group's latest history, as far as any node has said so.
  LogIndex frontier(RaftGroupId group) const;
  Offset end_offset(RaftGroupId group) const;
  // The highest log start offset that is committed.
  Offset log_start(RaftGroupId group) { return Latest(group).asked; }
  // The committed batch that contains `offset`, as it was appended. Empty if there is none.
  std::string_view BatchWith(RaftGroupId group, Offset offset);
  size_t committed_entries() const { return committed_entries_; }
  const TransactionModel& transactions(RaftGroupId group) { return Latest(group).transactions; }
  // The histories that recoveries have begun, in all groups.
  size_t recoveries() const { return recoveries_; }
  // Whether a recovery has begun a later history than that of `term`.
  bool IsAbandoned(RaftGroupId group, Term term);

  // Every open replica of `group` has all that is committed and nothing else.
  bool Settled(NodeId node, RaftGroupId group) const;
  // More machines have lost power than mode P promises to survive: what was acknowledged may go.
  bool may_lose(RaftGroupId group) const;

 private:
  struct Entry {
    Term term;
    uint32_t hash = 0;
    EntryKind kind = EntryKind::kNoop;
    Offset base_offset;
    Offset next_offset;
    uint64_t value = 0;
    ProducerBatch sent;
    Bytes batch;                     // With `keeps_batches`.
    std::vector<KeyChange> changes;  // Where logs are compacted.
    int64_t max_timestamp_ms = -1;
    int64_t bytes = 0;  // On the disk, with what surrounds a segment where one ends.
    Offset start;       // That a kSetLogStart asks for.
    storage::TierStatePtr tier;
    LogIndex before;    // Of kExpireProducers.
    Term committed_in;  // The term of the first node that said so.
  };
  // What a leader knew of a follower.
  struct Match {
    Term term;
    uint32_t session = 0;
    LogIndex written;
    LogIndex durable;
  };
  // What one node has of one group, also while it is down.
  struct View {
    std::vector<Term> terms;  // By index, from 1.
    LogIndex durable;
    LogIndex written;
    LogIndex commit;
    Term term;
    raft::Role role = raft::Role::kFollower;
    raft::Configuration configuration;
    LogIndex configuration_index;
    Incarnation member_id{0};  // 0: not seen yet.
    bool fresh = true;         // Not seen since its process started.
    bool after_power = false;
    bool was_hung = false;  // It may still send messages from a time when its disk counted as hung.
    std::map<NodeId, Match> matches;  // While it leads.
    Term term_promised;               // The highest that left in a message.
    int history = 0;                  // The history that its committed entries belong to.
    int log_history = 0;              // The history of its last entry.
    LogIndex last() const { return LogIndex(static_cast<int64_t>(terms.size())); }
  };
  // An idempotent producer, as the committed entries have it.
  struct Sender {
    int16_t epoch = 0;
    int32_t next = 0;   // Its sequence.
    LogIndex last;      // Its last batch.
    bool known = true;  // Not expired.
  };
  // One history of a group.
  struct Truth {
    std::vector<Term> inherited;        // The log that its recovery has chosen, by index from 1.
    std::vector<Entry> committed;       // By index, from 1.
    std::map<Offset, size_t> index_of;  // Into `committed`, by base offset.
    std::map<int64_t, Sender> senders;  // By producer.
    TransactionModel transactions;
    Offset end_offset;
    Offset may_start;  // The log begins here at most,
    Offset starts;     // and at least.
    Offset asked;      // The largest that is committed.
    storage::TierStatePtr tier;
    LogIndex frontier() const { return LogIndex(static_cast<int64_t>(committed.size())); }
    bool IsCommitted(LogIndex index, Term term) const {
      return index <= frontier() && committed[static_cast<size_t>(index.value() - 1)].term == term;
    }
  };
  // The state of a group that all its histories share.
  struct Group {
    Group() { histories.try_emplace(0); }

    std::map<int, Truth> histories;  // By HistoryOf their terms.
    std::map<Term, NodeId> leaders;
    std::map<std::tuple<NodeId, uint64_t, Term>, NodeId> votes;  // By voter, its disk, and term.
    std::unordered_map<uint64_t, Entry> seen;                    // By index and term.
    std::unordered_map<uint64_t, LogEntry> kept;                 // The same, until the next Check.
    LogIndex compact_before;    // The highest that a leader has given out.
    int requested_history = 0;  // The latest one in which a replica has requested votes.
    // At the last OnLost: the latest history, and the end of the best surviving log.
    int history_at_loss = 0;
    std::pair<Term, LogIndex> best_at_loss;
    MonoTime may_disable_until{};  // Tiering.
    int64_t disabled_generation = -1;
    Offset proposed_local_start;  // The highest one.
  };

  static constexpr int64_t kAroundSegment = storage::kHeaderBytes + storage::kFooterBytes;

  static void Raise(Offset& to, Offset start) { to = std::max(to, start); }
  static uint64_t Key(LogIndex index, Term term) {
    return (static_cast<uint64_t>(index.value()) << 32) | static_cast<uint32_t>(term.value());
  }
  Entry Describe(const LogEntry& entry) const;
  static Term TermOf(const raft::Core& core, const Truth& truth, const View& view, LogIndex index);
  static bool IsAsSeen(const raft::Core& core, const View& view);

  Truth& Latest(RaftGroupId group) { return groups_[group].histories.rbegin()->second; }
  Truth& TruthOf(NodeId node, RaftGroupId group) {
    return groups_[group].histories.at(views_[{node, group}].history);
  }

  // oracle_histories.cc
  std::vector<Truth*> HistoriesOf(const Source& source);
  void FollowHistory(NodeId node, const raft::Core& core, View& view);
  void BeginHistory(NodeId node, const raft::Core& core, const View& view);
  int HistoryOfCommitted(const raft::Core& core);
  void CheckInherited(NodeId node, const raft::Core& core);
  void CheckSeparation(NodeId node, const GroupMessage& message);
  void CheckNotLost(NodeId node, RaftGroupId group, Term term);

  // oracle_tiers.cc
  void CheckProposedTier(NodeId node, RaftGroupId group, const storage::TierState& state);
  bool HasBatches(const Truth& truth, const std::vector<Bytes>& batches) const;
  static bool IsFirstMatch(const Truth& truth, Offset start, const Search& search,
                           const FoundOffset& found);

  void CheckStartCommitted(NodeId node, const Replica& replica);
  void CheckCompaction(NodeId node, const Replica& replica, const View& view);
  void CheckRestart(NodeId node, RaftGroupId group, const raft::Core& core, View& view);
  void CheckLog(NodeId node, RaftGroupId group, const raft::Core& core, View& view);
  static raft::Configuration MembersIn(const LogEntry& entry);
  void CheckConfiguration(NodeId node, RaftGroupId group, const raft::Core& core, LogIndex index);
  void CheckMatches(NodeId node, RaftGroupId group, const raft::Core& core, View& view);
  void CheckInForce(NodeId node, RaftGroupId group, const raft::Core& core);
  void CheckCommit(NodeId node, RaftGroupId group, const raft::Core& core, View& view);
  void CheckRole(NodeId node, RaftGroupId group, const raft::Core& core, View& view);
  void Commit(NodeId node, RaftGroupId group, const raft::Core& core, LogIndex index);
  void CheckAsked(NodeId node, RaftGroupId group, const raft::Core& core, LogIndex index);
  bool MayGo(const Truth& truth, const raft::Core& core, LogIndex index, Offset start);
  void Extend(NodeId node, RaftGroupId group, Truth& truth, const Entry& entry);
  void CheckSequence(NodeId node, RaftGroupId group, Truth& truth, const Entry& entry);
  std::string ViolationInRead(const Truth& truth, Offset offset, uint64_t value,
                              Offset high_watermark) const;
  bool Has(NodeId node, RaftGroupId group, LogIndex index, Term term) const;
  bool Has(const View& view, RaftGroupId group, LogIndex index, Term term) const;
  void CheckQuorum(NodeId node, RaftGroupId group, const raft::Core& core, LogIndex index,
                   Term term);
  void OnWitness(NodeId node, const GroupMessage& message, storage::KvStore& kv);
  void OnVote(NodeId voter, uint64_t disk, RaftGroupId group, Term term, NodeId candidate);
  void Fail(NodeId node, RaftGroupId group, const std::string& what);
  bool durable_counts(RaftGroupId group) const {
    return group == kMetadataGroup || !options_.unflushed;
  }

  World& world_;
  const Options options_;
  std::map<RaftGroupId, Group> groups_;
  std::map<std::pair<NodeId, RaftGroupId>, View> views_;
  std::map<std::pair<NodeId, RaftGroupId>, Term> stored_;  // Terms that are known to be durable.
  // By witness: the replication set that it said it had stored.
  std::map<std::pair<NodeId, RaftGroupId>, std::pair<Term, LogIndex>> told_;
  std::map<NodeId, uint64_t> disks_;  // How many each has lost.
  // What nodes had on the disks that they lost: it was there when it was acknowledged.
  std::map<std::pair<NodeId, RaftGroupId>, View> lost_;
  // What was there when a node left a group last.
  std::map<std::pair<NodeId, RaftGroupId>, View> left_;
  std::set<std::pair<NodeId, RaftGroupId>> rotten_;
  std::set<NodeId> lost_power_;
  std::set<RaftGroupId> deleted_;
  std::set<NodeId> declared_lost_;  // Until they get another disk.
  size_t committed_entries_ = 0;
  size_t recoveries_ = 0;
  std::vector<LogIndex> asked_;  // Log starts that the replica at hand was first seen with.
};

// The number that a producer put into its record; nothing in a batch of somebody else.
uint64_t ValueIn(std::string_view batch);

}  // namespace garam::sim
