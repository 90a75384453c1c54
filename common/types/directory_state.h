// The state of another node's data directory.
#pragma once

namespace garam {

enum class DirectoryState {
  kUnknown,  // The node is down, or no handshake has reached it yet.
  kInUse,
  kLost,  // It is fenced, or the node runs with another one.
};

}  // namespace garam
