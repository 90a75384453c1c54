// Records when each peer may have been running out of contact with this broker. A majority of such
// peers may have committed entries (docs/design/recovery.md#stale-replicas).
//
// Threads: its owner's. Pure.
#pragma once

#include <map>
#include <set>

#include "common/clock.h"
#include "common/ids.h"

namespace garam {

class ContactGaps {
 public:
  explicit ContactGaps(Duration heartbeat) : pause_max_(heartbeat + Millis(2000)) {}

  // Call it for each peer at every heartbeat. See NodeManager::silent.
  void Sample(NodeId node, bool silent, MonoTime now) {
    Peer& peer = peers_.try_emplace(node, Peer{.sampled_at = now}).first->second;
    // Every peer is silent at first. A replica knows itself whether it has caught up since then.
    if (!silent && !peer.has_responded) peer = {.sampled_at = now, .has_responded = true};
    if (silent || now - peer.sampled_at > pause_max_) peer.gap_end = now;
    peer.sampled_at = now;
  }

  // The peers that were out of contact at some time after `since`.
  std::set<NodeId> Since(MonoTime since) const {
    std::set<NodeId> nodes;
    for (const auto& [node, peer] : peers_) {
      if (peer.gap_end > since) nodes.insert(node);
    }
    return nodes;
  }

 private:
  struct Peer {
    MonoTime sampled_at;
    MonoTime gap_end = MonoTime::min();
    bool has_responded = false;
  };

  Duration pause_max_;  // A longer time between two samples means that this process was paused.
  std::map<NodeId, Peer> peers_;
};

}  // namespace garam
