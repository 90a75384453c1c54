// Two connected non-blocking sockets. The sender's buffer holds only a few kilobytes.
#pragma once

#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <string>

#include "common/check.h"

namespace garam {

class SocketPair {
 public:
  SocketPair() {
    constexpr int kBufferBytes = 8192;
    GARAM_CHECK(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends_.data()) == 0);
    GARAM_CHECK(::setsockopt(sender(), SOL_SOCKET, SO_SNDBUF, &kBufferBytes, sizeof(int)) == 0);
  }
  ~SocketPair() {
    for (const int end : ends_) ::close(end);
  }
  SocketPair(const SocketPair&) = delete;
  SocketPair& operator=(const SocketPair&) = delete;

  int sender() const { return ends_[0]; }
  // Everything that was sent since the last call.
  std::string Receive() const {
    std::string all;
    std::array<char, 4096> buffer;
    for (ssize_t n = 0; (n = ::read(ends_[1], buffer.data(), buffer.size())) > 0;) {
      all.append(buffer.data(), static_cast<size_t>(n));
    }
    return all;
  }

 private:
  std::array<int, 2> ends_{};
};

}  // namespace garam
