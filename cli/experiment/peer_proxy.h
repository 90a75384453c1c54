// Simulates a network cut without privileges. Brokers reach each other through this TCP proxy,
// which can stop forwarding the connections to and from one of them. As with lost packets, nothing
// is closed, and the bytes arrive when the cut ends.
//
// Threads: any. It forwards on a thread of its own.
// Errors:  a connection that fails on one side is closed on the other.
#pragma once

#include <netinet/in.h>
#include <poll.h>
#include <sys/types.h>

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/experiment/owned_fd.h"
#include "common/mutex.h"

namespace garam::experiment {

class PeerProxy {
 public:
  // The proxy forwards from a port of kFrontHost to the same port of kBackHost, because brokers
  // tell each other the ports on which they listen.
  static constexpr char kFrontHost[] = "127.0.0.1";
  static constexpr char kBackHost[] = "127.0.0.2";

  // `brokers` has the broker behind each port.
  static absl::StatusOr<std::unique_ptr<PeerProxy>> Start(const std::map<int, int32_t>& brokers);
  ~PeerProxy();

  // Cuts off one broker until Restore. Its outgoing connections are those of the process `group`.
  void Cut(int32_t broker, pid_t group);
  void Restore();

 private:
  struct Port {
    int number = 0;
    int32_t broker = -1;
    OwnedFd listener;
  };
  struct End {
    OwnedFd socket;
    std::string unsent;  // Read from the other end.
  };
  struct Link {
    const Port* port = nullptr;
    sockaddr_in caller{};
    End front;
    End back;  // Not open as long as the link has only been cut.
    bool is_cut = false;
    bool is_closed = false;
  };

  PeerProxy() = default;

  void Serve();
  std::vector<pollfd> WantedEvents() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Accept(const Port& port) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void MarkCutLinks(size_t first) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // These return false if the link must be closed.
  static bool Advance(Link& link, int front_events, int back_events);
  static bool Forward(End& from, int events, End& to);

  std::vector<Port> ports_;
  OwnedFd wakeup_;
  Mutex mutex_;
  // Only the proxy's thread adds and removes links.
  std::vector<Link> links_ ABSL_GUARDED_BY(mutex_);
  int32_t cut_broker_ ABSL_GUARDED_BY(mutex_) = -1;
  pid_t cut_group_ ABSL_GUARDED_BY(mutex_) = 0;
  bool is_stopping_ ABSL_GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

// An IPv4 address in dotted form, and a port.
sockaddr_in SocketAddress(const char* host, int port);

}  // namespace garam::experiment
