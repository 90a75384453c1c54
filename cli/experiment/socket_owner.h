// Finds out which process has a TCP socket of this machine. It needs no privileges for processes of
// the same user.
//
// Threads: any.
#pragma once

#include <netinet/in.h>
#include <sys/types.h>

#include <cstdint>
#include <set>

namespace garam::experiment {

// The inode of the socket at `local` that is connected to `remote`, or that listens if `remote` is
// all zeros. It is 0 if the socket has been closed, or if the kernel lacks sock_diag(7).
uint64_t SocketInode(const sockaddr_in& local, const sockaddr_in& remote);

// The inodes of the sockets that the processes of a group have open.
std::set<uint64_t> SocketsOfGroup(pid_t group);

}  // namespace garam::experiment
