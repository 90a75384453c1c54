// Asks the controller to create the SCRAM users that this broker's configuration lists. The
// metadata remembers their names, so a user that is deleted later does not return.
//
// Threads:   executor 0.
// Ownership: the objects that Options refers to outlive it.
// Errors:    logged. After a timeout, or while a broker is too old, the next Offer tries again.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/cluster/metadata/controller_client.h"
#include "common/clock.h"
#include "coordinator/metadata/controller/controller_messages.h"
#include "security/sasl/mechanism.h"

namespace garam {

class InitialUsers {
 public:
  struct Options {
    const Clock& clock;
    const std::vector<sasl::ScramUser>& users;
    std::function<std::shared_ptr<const MetadataImage>()> image;
    std::function<void(ControllerRequest, MonoTime deadline, ControllerClient::Done)> call;
    std::function<void()> on_reply;  // A request has ended.
  };

  explicit InitialUsers(Options options) : options_(std::move(options)) {}

  // Call it once the local metadata has caught up with the controller's, and then periodically.
  void Offer();
  // Whether the first request has ended, even in failure, or none is needed.
  bool offered() const { return offered_ || options_.users.empty(); }

 private:
  void OnReply(const std::vector<std::string>& names, const std::vector<absl::Status>& results);

  const Options options_;
  bool offered_ = false;
  bool calling_ = false;
  bool finished_ = false;
};

}  // namespace garam
