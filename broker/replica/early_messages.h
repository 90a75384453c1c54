// Raft messages that have arrived before their group was opened on this shard. A new topic reaches
// the brokers one after another, and a starting broker opens its logs one after another.
//
// Only the newest message of each kind from each sender is kept, and only for a short time.
//
// Threads: one at a time.
#pragma once

#include <cstddef>
#include <list>
#include <map>
#include <tuple>
#include <vector>

#include "broker/peers/peers.h"
#include "common/clock.h"
#include "common/ids.h"

namespace garam {

class EarlyMessages {
 public:
  static constexpr Duration kKeepFor = Millis(2000);
  static constexpr size_t kCountMax = 32 * 1024;

  struct Early {
    NodeId from;
    GroupMessage message;
    MonoTime until;
  };

  // Discards the message if the limit is reached.
  void Keep(NodeId from, GroupMessage message, MonoTime now);
  // Removes the group's messages, and returns those that have not expired, oldest first.
  std::vector<Early> Take(RaftGroupId group, MonoTime now);
  size_t size() const { return by_age_.size(); }

 private:
  using Key = std::tuple<RaftGroupId, NodeId, size_t>;  // The last is the kind of message.
  static Key KeyOf(const Early& early);
  void DropExpired(MonoTime now);

  std::list<Early> by_age_;
  std::map<Key, std::list<Early>::iterator> by_key_;
};

}  // namespace garam
