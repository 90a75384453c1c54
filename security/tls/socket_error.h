// The status of a failed system call on a socket.
//
// Threads: any.
#pragma once

#include <system_error>

#include "absl/status/status.h"

namespace garam::tls {

// Unavailable, with the system's text for the errno value.
inline absl::Status SocketError(int error) {
  return absl::UnavailableError(std::generic_category().message(error));
}

}  // namespace garam::tls
