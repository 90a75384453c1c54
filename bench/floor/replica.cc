#include "bench/floor/replica.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <span>

#include "bench/floor/loopback.h"
#include "common/crc32c.h"

namespace garam::floor {
namespace {

// Small enough to stay in the CPU's cache between the receive, the sends and the write.
constexpr size_t kBufferBytes = 256 << 10;

class Log {
 public:
  explicit Log(const ReplicaOptions& options) : options_(options) {
    std::string path = options.directory + "/floor-XXXXXX";
    file_ = mkstemp(path.data());
    Require(file_ >= 0, "cannot create a file");
    unlink(path.c_str());
  }

  // The number of appends that may be acknowledged.
  int64_t stored() const { return stored_; }

  // Waits for bytes from `sender`, passes them on to `followers` and stores them. All appends that
  // have arrived share one fdatasync. Returns false if a peer has disconnected.
  bool Receive(int sender, std::span<const int> followers) {
    for (int flags = 0;; flags = MSG_DONTWAIT) {
      const ssize_t size = recv(sender, buffer_.data(), buffer_.size(), flags);
      if (size < 0 && errno == EAGAIN) break;
      if (size <= 0) return false;
      const std::string_view bytes(buffer_.data(), static_cast<size_t>(size));
      checksum_ = Crc32c(bytes, checksum_);
      for (const int follower : followers) {
        if (!SendAll(follower, bytes)) return false;
      }
      Require(write(file_, bytes.data(), bytes.size()) == size, "cannot write");
      written_bytes_ += size;
      if (!options_.syncs || bytes.size() < buffer_.size()) break;
    }
    const int64_t complete = written_bytes_ / options_.append_bytes;
    if (options_.syncs && complete > stored_) Require(fdatasync(file_) == 0, "cannot sync");
    stored_ = complete;
    return true;
  }

 private:
  const ReplicaOptions& options_;
  int file_ = -1;
  std::string buffer_ = std::string(kBufferBytes, '\0');
  uint32_t checksum_ = 0;
  int64_t written_bytes_ = 0;
  int64_t stored_ = 0;
};

}  // namespace

void RunFollower(const ReplicaOptions& options, int leader) {
  Log log(options);
  int64_t acknowledged = 0;
  while (log.Receive(leader, {})) {
    if (log.stored() == acknowledged) continue;
    acknowledged = log.stored();
    if (!SendCount(leader, acknowledged)) return;
  }
}

void RunLeader(const ReplicaOptions& options, int client, std::array<int, 2> followers) {
  Log log(options);
  std::array<pollfd, 3> peers{
      {{followers[0], POLLIN, 0}, {followers[1], POLLIN, 0}, {client, POLLIN, 0}}};
  int64_t replicated = 0;
  int64_t acknowledged = 0;
  while (poll(peers.data(), peers.size(), -1) > 0) {
    for (const pollfd& peer : peers) {
      if (peer.revents == 0) continue;
      if (peer.fd == client) {
        if (!log.Receive(client, followers)) return;
      } else {
        const std::optional<int64_t> count = ReceiveCount(peer.fd);
        if (!count) return;
        replicated = std::max(replicated, *count);
      }
      const int64_t committed = std::min(log.stored(), replicated);
      if (committed > acknowledged && !SendCount(client, committed)) return;
      acknowledged = committed;
    }
  }
}

}  // namespace garam::floor
