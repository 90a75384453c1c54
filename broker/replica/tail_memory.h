// Bounds the log entries that all replicas of one shard hold in memory (raft::LogTail).
//
// Written entries can be read from the disk again, so the shard evicts them when there are too
// many. A stalled follower therefore never delays another partition. Unwritten entries cannot be
// evicted: at their limit leaders propose no batch and followers accept none, until the local disk
// has caught up. Leaders and followers have a limit each, so neither starves the other. The batch
// or append that reaches a limit may exceed it.
//
// Threads: the shard's. Pure.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <set>

#include "common/ids.h"

namespace garam {

class TailMemory {
 public:
  struct Limits {
    size_t written_bytes_max = size_t{32} << 20;
    size_t unwritten_bytes_max = size_t{96} << 20;
  };
  // Of one replica, or of all.
  struct Usage {
    size_t written_bytes = 0;
    size_t proposed_bytes = 0;       // Unwritten, as leader.
    size_t received_bytes = 0;       // Unwritten, as follower.
    size_t uncommitted_entries = 0;  // As leader.
  };

  // A partition keeps some state for each uncommitted entry, evicted or not. While the shard has
  // kUncommittedEntriesMax of them, each partition may have only kUncommittedEntriesEach.
  static constexpr size_t kUncommittedEntriesMax = 65'536;
  static constexpr size_t kUncommittedEntriesEach = 16;

  explicit TailMemory(Limits limits) : limits_(limits) {}

  // The usage of `group` has changed.
  void Update(RaftGroupId group, const Usage& before, const Usage& now);
  const Usage& total() const { return total_; }

  bool NeedsEviction() const { return total_.written_bytes > limits_.written_bytes_max; }
  // Eviction frees half of the limit, so that it is not needed in every turn.
  bool HasEvictedEnough() const { return total_.written_bytes <= limits_.written_bytes_max / 2; }
  // The groups that hold written entries.
  const std::set<RaftGroupId>& holders() const { return holders_; }

  // Whether the leader of `group`, which has `usage`, may propose a batch now. If the local disk is
  // the reason why not, the group waits in line.
  bool AdmitProposal(RaftGroupId group, const Usage& usage);
  // The same for a follower that receives batches.
  bool AdmitAppend(RaftGroupId group);
  // The next waiting group for which there is room. A leader is admitted until the next call.
  std::optional<RaftGroupId> TakeNextWaiting();

 private:
  bool HasRoom(size_t unwritten_bytes) const {
    return unwritten_bytes == 0 || unwritten_bytes < limits_.unwritten_bytes_max;
  }

  const Limits limits_;
  Usage total_;
  std::set<RaftGroupId> holders_;
  std::deque<RaftGroupId> leaders_in_line_;
  std::set<RaftGroupId> waiting_leaders_;  // The same groups.
  std::optional<RaftGroupId> admitted_leader_;
  std::set<RaftGroupId> waiting_followers_;
};

}  // namespace garam
