// Blocking TCP connections on the loopback interface, for floor-bench.
//
// Threads: any.
// Errors:  a failed system call ends the process, unless it failed because the peer has gone.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

namespace garam::floor {

// Prints `what` with the reason in errno, and exits, unless `has_succeeded`.
void Require(bool has_succeeded, const char* what);

// Both ends of a new connection, without Nagle's algorithm.
std::array<int, 2> ConnectedPair();

// These return false, or nothing, if the peer has disconnected.
bool SendAll(int socket, std::string_view bytes);
bool SendCount(int socket, int64_t count);
// Waits for a count, and returns the latest one that has arrived.
std::optional<int64_t> ReceiveCount(int socket);

}  // namespace garam::floor
