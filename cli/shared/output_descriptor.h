// The state of the descriptor behind a command's output.
#pragma once

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

namespace garam::cli {

// Whether the other end of a pipe, a socket or a terminal has been closed.
inline bool HasReaderClosed(int descriptor) {
  pollfd output{.fd = descriptor, .events = 0, .revents = 0};
  return poll(&output, 1, 0) == 1 && (output.revents & (POLLERR | POLLHUP)) != 0;
}

// Whether a write can block until the reader of a pipe, a socket or a terminal continues.
inline bool CanWaitForReader(int descriptor) {
  return lseek(descriptor, 0, SEEK_CUR) < 0 && (fcntl(descriptor, F_GETFL) & O_NONBLOCK) == 0;
}

}  // namespace garam::cli
