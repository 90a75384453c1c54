// Bounds the log entries that all replicas of one shard hold in memory (raft::LogTail).
//
// Written entries can be read from the disk again, so the shard evicts them when there are too
// many. A stalled follower therefore never delays another partition. Unwritten entries cannot be
// evicted: at their limit leaders propose no batch and followers accept none, until the local disk
// has caught up. Leaders and followers have a limit each, so neither starves the other. The batch
// or append that reaches a limit may exceed it.
//
// Threads: the shard's. No I/O or clock.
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
  // The usage of one replica, or the total of all.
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
  // Eviction frees half of the limit, so that it does not run in every iteration of the event loop.
  bool HasEvictedEnough() const { return total_.written_bytes <= limits_.written_bytes_max / 2; }
  // The groups that hold written entries.
  const std::set<RaftGroupId>& holders() const { return holders_; }

  // Whether the leader of `group`, which has `usage`, may propose a batch now. If it must wait for
  // the local disk, the group is queued.
  bool AdmitProposal(RaftGroupId group, const Usage& usage);
  // The same for a follower that receives batches.
  bool AdmitAppend(RaftGroupId group);
  // Dequeues the next group that fits within its limit. A leader stays admitted until the next
  // call.
  std::optional<RaftGroupId> TakeNextWaiting();

 private:
  bool IsBelowLimit(size_t unwritten_bytes) const {
    return unwritten_bytes == 0 || unwritten_bytes < limits_.unwritten_bytes_max;
  }

  const Limits limits_;
  Usage total_;
  std::set<RaftGroupId> holders_;
  std::deque<RaftGroupId> leader_queue_;
  std::set<RaftGroupId> waiting_leaders_;  // The groups in leader_queue_.
  std::optional<RaftGroupId> admitted_leader_;
  std::set<RaftGroupId> waiting_followers_;
};

}  // namespace garam
