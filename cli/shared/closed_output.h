// Tells an output that its reader has closed from one that has failed.
#pragma once

#include <poll.h>

namespace garam::cli {

// Whether the other end of a pipe, a socket or a terminal has been closed.
inline bool HasReaderClosed(int descriptor) {
  pollfd output{.fd = descriptor, .events = 0, .revents = 0};
  return poll(&output, 1, 0) == 1 && (output.revents & (POLLERR | POLLHUP)) != 0;
}

}  // namespace garam::cli
