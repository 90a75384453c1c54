// Registers this broker with the controller, and decides when it is ready to serve clients: when
// the local metadata has its current registration, when its ACLs and users are loaded and, for a
// node that has only run alone, when ClusterFormation::CheckLoneStart has passed.
//
// Threads:   executor 0; caught_up_once and has_timed_out on any.
// Ownership: the objects that Options refers to outlive it.
// Errors:    a timeout is retried. A rejected registration goes to Options::on_fatal.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "broker/cluster/formation/cluster_formation.h"
#include "broker/cluster/metadata/controller_client.h"
#include "broker/cluster/nodes/node_manager.h"
#include "broker/config/broker_config.h"
#include "common/clock.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam {

// The entry that a broker with this configuration has in the metadata once it is registered.
BrokerImage RegistrationOf(const BrokerConfig& config, Incarnation incarnation);

class BrokerRegistration {
 public:
  struct Options {
    const Clock& clock;
    BrokerImage self;  // From RegistrationOf.
    ClusterFormation& formation;
    ControllerClient& controller;
    NodeManager& nodes;
    std::function<std::shared_ptr<const MetadataImage>()> image;
    std::function<void()> on_ready;  // Called once.
    std::function<void(absl::Status)> on_fatal;
    std::function<void()> on_caught_up;  // A registration has succeeded.
    std::function<bool()> security_is_loaded;
  };

  explicit BrokerRegistration(Options options) : options_(std::move(options)) {}

  // Call it at every start, once the metadata is open: the stored metadata may predate an
  // unregistration of this broker. Retries until a controller responds.
  void Register();
  // Call these two after each change of the metadata.
  void WarnIfUnregistered(const MetadataImage& image);
  void MaybeBecomeReady();
  // After this call, the broker neither retries its registration nor becomes ready.
  void BeginStop() { stopping_ = true; }

  const BrokerImage& self() const { return options_.self; }
  bool ready() const { return ready_; }
  // Whether a registration has succeeded. The local metadata had then caught up with the
  // controller's.
  bool caught_up_once() const { return caught_up_once_; }
  // Whether a registration has found no controller in time.
  bool has_timed_out() const { return has_timed_out_; }

 private:
  enum class LoneCheck { kNotStarted, kRunning, kPassed };

  void OnReply(const absl::Status& status);
  void StartLoneCheck();

  const Options options_;
  bool ready_ = false;
  bool stopping_ = false;
  std::atomic<bool> caught_up_once_ = false;
  std::atomic<bool> has_timed_out_ = false;
  bool registering_ = false;
  bool is_registered_ = false;  // The controller has accepted it, and no later image lacks it.
  LoneCheck lone_check_ = LoneCheck::kNotStarted;
};

}  // namespace garam
