// One session with ZooKeeper, through its C client.
//
// Threads: one. Every call blocks, Open also in the lookup of host names.
// Errors:  NotFound for a missing znode or an unknown host, AlreadyExists, or else Unavailable.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "broker/config/broker_config.h"

namespace garam {

class ZooKeeperSession {
 public:
  struct Znode {
    std::string data;
    int64_t created = 0;  // A later znode has a larger number.
  };
  enum class Lifetime { kPermanent, kSession };

  static absl::StatusOr<std::unique_ptr<ZooKeeperSession>> Open(
      const std::vector<HostPort>& servers);
  // Ends the session, which deletes its znodes.
  ~ZooKeeperSession();

  absl::Status Create(const std::string& path, const std::string& data, Lifetime lifetime);
  absl::Status Set(const std::string& path, const std::string& data);
  // Longer data than a few hundred bytes is cut.
  absl::StatusOr<Znode> Get(const std::string& path);
  absl::StatusOr<std::vector<std::string>> Children(const std::string& path);

 private:
  struct Handle;

  ZooKeeperSession();

  std::unique_ptr<Handle> handle_;
};

}  // namespace garam
