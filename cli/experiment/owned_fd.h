// A file descriptor that is closed on destruction.
#pragma once

#include <unistd.h>

#include <utility>

namespace garam::experiment {

class OwnedFd {
 public:
  OwnedFd() = default;
  // `fd` may be the negative result of a failed call.
  explicit OwnedFd(int fd) : fd_(fd) {}
  OwnedFd(OwnedFd&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  OwnedFd& operator=(OwnedFd&& other) noexcept {
    std::swap(fd_, other.fd_);
    return *this;
  }
  ~OwnedFd() {
    if (is_open()) close(fd_);
  }

  int get() const { return fd_; }
  bool is_open() const { return fd_ >= 0; }

 private:
  int fd_ = -1;
};

}  // namespace garam::experiment
