// The replicas of floor-bench. They do only what a replicated append cannot avoid: receive the
// bytes, compute their checksum, write them to a growing file, and acknowledge.
//
// The stream has no framing, because all appends have the same size. An acknowledgement is the
// number of appends that are stored so far.
//
// Threads: one process for each replica.
// Errors:  a failed system call ends the process. A replica returns when its sender disconnects.
#pragma once

#include <array>
#include <cstdint>
#include <string>

namespace garam::floor {

struct ReplicaOptions {
  std::string directory = ".";  // For the file, which has no name.
  int64_t append_bytes = 100;
  bool syncs = false;  // Acknowledge after fdatasync.
};

void RunFollower(const ReplicaOptions& options, int leader);

// Forwards the bytes before it writes them. It acknowledges what it and one follower have stored.
void RunLeader(const ReplicaOptions& options, int client, std::array<int, 2> followers);

}  // namespace garam::floor
