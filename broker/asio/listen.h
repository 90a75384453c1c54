// Listening sockets for one configured address.
//
// A host name may resolve to several addresses, such as `localhost` to 127.0.0.1 and ::1. Each gets
// a socket on the same port, so a client can connect to any of them. An address that the machine
// does not have, such as ::1 when IPv6 is disabled, is skipped.
//
// Threads: the caller's; resolving a name may block.
// Errors:  kUnavailable with the reason, if the port is in use or no address is available.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace garam {

struct ListenOptions {
  std::string host;   // Empty, "0.0.0.0" or "::": every address of the machine, as in Kafka.
  uint16_t port = 0;  // 0: any free port, the same for every address.
  int backlog = boost::asio::socket_base::max_listen_connections;
  int receive_buffer_bytes = -1;  // For accepted connections; -1: the system default.
};

using Acceptors = std::vector<boost::asio::ip::tcp::acceptor>;

// Returns at least one socket. All have the same port.
absl::StatusOr<Acceptors> Listen(boost::asio::io_context& context, const ListenOptions& options);
// Like Listen, but uses `addresses` instead of options.host.
absl::StatusOr<Acceptors> ListenOnAll(boost::asio::io_context& context,
                                      const std::vector<boost::asio::ip::address>& addresses,
                                      const ListenOptions& options);

// Resolves an IP address or a host name, without a port. Returns no addresses on failure.
std::vector<boost::asio::ip::address> ResolveHost(boost::asio::io_context& context,
                                                  const std::string& host,
                                                  boost::system::error_code& error);

}  // namespace garam
