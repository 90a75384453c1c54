#include "bench/floor/loopback.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>

namespace garam::floor {

void Require(bool has_succeeded, const char* what) {
  if (has_succeeded) return;
  std::fprintf(stderr, "floor-bench: %s: %s\n", what, std::strerror(errno));
  _exit(1);
}

std::array<int, 2> ConnectedPair() {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t length = sizeof(address);
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  Require(bind(listener, generic, length) == 0 && listen(listener, 1) == 0 &&
              getsockname(listener, generic, &length) == 0,
          "cannot listen");
  const int connecting = socket(AF_INET, SOCK_STREAM, 0);
  Require(connect(connecting, generic, length) == 0, "cannot connect");
  const int accepted = accept(listener, nullptr, nullptr);
  Require(accepted >= 0, "cannot accept");
  close(listener);
  const int on = 1;
  for (const int end : {connecting, accepted}) {
    setsockopt(end, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  }
  return {connecting, accepted};
}

bool SendAll(int socket, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent < 0) return false;
    bytes.remove_prefix(static_cast<size_t>(sent));
  }
  return true;
}

bool SendCount(int socket, int64_t count) {
  return SendAll(socket, {reinterpret_cast<const char*>(&count), sizeof(count)});
}

std::optional<int64_t> ReceiveCount(int socket) {
  std::array<int64_t, 256> counts;
  auto* const bytes = reinterpret_cast<char*>(counts.data());
  size_t size = 0;
  do {
    const ssize_t received = recv(socket, bytes + size, sizeof(counts) - size, 0);
    if (received <= 0) return std::nullopt;
    size += static_cast<size_t>(received);
  } while (size % sizeof(int64_t) != 0);
  return counts[size / sizeof(int64_t) - 1];
}

}  // namespace garam::floor
