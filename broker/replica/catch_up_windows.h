// Limits how much the leaders of one shard read from their logs for lagging followers. Each
// follower has one window for all partitions, so a slow follower delays only its own reads. Bytes
// occupy the window from the start of the read until the follower has acknowledged them.
//
// Threads: the shard's. No I/O or clock.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "common/clock.h"
#include "common/ids.h"
#include "raft/progress.h"
#include "raft/ready.h"

namespace garam {

class CatchUpWindows {
 public:
  struct Read {
    RaftGroupId group;
    raft::ReadRequest request;
  };
  // A commit waits for an urgent read, which therefore goes before the others.
  enum class Priority { kUrgent, kNormal };

  // Unacknowledged bytes leave the window after this time, so that a replica that never responds
  // does not stop the other partitions of its broker. The group's own window still bounds them.
  static constexpr Duration kOccupiesMax = Millis(1000);

  // The read that fills a window may exceed it.
  explicit CatchUpWindows(size_t bytes_max) : bytes_max_(bytes_max) {}

  void Enqueue(const Read& read, Priority priority);
  // The next read whose follower's window has space. It occupies request.bytes_max until EndRead.
  std::optional<Read> BeginRead();
  void EndRead(const Read& read);

  // Entries up to `last`, `bytes` in total, were read and passed to the group's core.
  void OnSent(const Read& read, LogIndex last, size_t bytes, MonoTime now);
  // Releases the group's bytes that have expired or, according to its leader's `progress`, are no
  // longer in flight.
  void Release(RaftGroupId group, const std::map<NodeId, raft::Progress>& progress, MonoTime now);

 private:
  struct Window {
    size_t bytes = 0;
    std::deque<Read> urgent;
    std::deque<Read> normal;
  };
  struct Sent {
    NodeId follower;
    LogIndex last;
    size_t bytes;
    MonoTime until;
  };

  const size_t bytes_max_;
  std::map<NodeId, Window> windows_;
  std::map<RaftGroupId, std::vector<Sent>> sent_;
};

}  // namespace garam
