// One session with ZooKeeper. It sends no pings, so the owner must make a call every few seconds.
//
// Threads: one. Every call blocks; Open also blocks while it resolves host names.
// Errors:  NotFound for a missing znode or an unknown host, AlreadyExists, or else Unavailable.
//          With TLS, Open returns Unauthenticated if a server listens but no session starts.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "broker/config/broker_config.h"
#include "security/tls/socket_stream.h"

namespace garam {

class ZooKeeperSession {
 public:
  struct Znode {
    std::string data;
    int64_t created = 0;  // The creation zxid; a later znode has a larger one.
  };
  enum class CreateMode { kPersistent, kEphemeral };

  // Moves the server that responds to the front of the list, so that the next call tries it first.
  static absl::StatusOr<std::unique_ptr<ZooKeeperSession>> Open(ZooKeeperSettings& settings);
  // Ends the session, which deletes its ephemeral znodes.
  ~ZooKeeperSession();

  absl::Status Create(const std::string& path, const std::string& data, CreateMode create_mode);
  absl::Status Set(const std::string& path, const std::string& data);
  // Truncates the data to 512 bytes.
  absl::StatusOr<Znode> Get(const std::string& path);
  absl::StatusOr<std::vector<std::string>> Children(const std::string& path);

 private:
  enum class Operation : int32_t;

  explicit ZooKeeperSession(std::unique_ptr<tls::SocketStream> stream)
      : stream_(std::move(stream)) {}

  // Returns the body of the response. `path` is for error messages.
  absl::StatusOr<std::string> Call(Operation operation, const std::string& path,
                                   const std::string& body);

  std::unique_ptr<tls::SocketStream> stream_;  // Null after a network error.
};

}  // namespace garam
