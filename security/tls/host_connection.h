// Opens a TCP connection to a host name within a deadline.
//
// Threads: any. It blocks.
// Errors:  NotFound if the name does not resolve; otherwise those of SocketStream.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "common/clock.h"
#include "security/tls/socket_stream.h"

namespace garam::tls {

// Tries each address of `host`.
absl::StatusOr<std::unique_ptr<SocketStream>> ConnectToHost(const std::string& host, uint16_t port,
                                                            MonoTime deadline);

}  // namespace garam::tls
