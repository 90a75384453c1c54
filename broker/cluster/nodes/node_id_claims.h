// Decides whether a process may use a node.id. A caller with a new data directory is either the
// node after the loss of its disk, or a second broker with the same node.id. It is admitted once it
// responds at the node's address, or once the node is down.
//
// Threads: its owner's. Pure.
#pragma once

#include <map>

#include "absl/status/status.h"
#include "common/clock.h"
#include "common/ids.h"

namespace garam {

class NodeIdClaims {
 public:
  // A handshake that began at `asked_at` has reached `incarnation` at the node's address.
  void OnReached(NodeId node, Incarnation incarnation, MonoTime asked_at);
  // The node is down or has restarted. Any process is admitted until the next OnReached.
  void Forget(NodeId node) { holders_.erase(node); }

  // A process calls itself `node`. kTimedOut while it is unknown whether another one holds the ID,
  // and kInvalidRequest if one does.
  absl::Status Admit(NodeId node, Incarnation incarnation, MonoTime now);
  // Whether Admit waits for the result of a new handshake with `node`.
  bool NeedsHandshake(NodeId node) const;

  // The incarnation that was reached last, or 0.
  Incarnation HolderOf(NodeId node) const;

 private:
  struct Holder {
    Incarnation incarnation{0};
    Incarnation rival{0};  // The last other process that has claimed the ID, or 0.
    MonoTime rival_since{};
    bool is_confirmed = false;  // The holder has responded to a handshake begun after that.
  };

  std::map<NodeId, Holder> holders_;
};

}  // namespace garam
