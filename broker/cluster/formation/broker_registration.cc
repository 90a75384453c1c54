#include "broker/cluster/formation/broker_registration.h"

#include <algorithm>
#include <utility>

#include "common/logging.h"
#include "common/status.h"
#include "coordinator/metadata/image/cluster_level.h"

namespace garam {
namespace {

constexpr Duration kRegistrationTimeout = Millis(2000);

}  // namespace

BrokerImage RegistrationOf(const BrokerConfig& config, Incarnation incarnation) {
  BrokerImage broker;
  broker.node = config.node_id;
  broker.incarnation = incarnation;
  for (const Listener& listener : config.advertised_listeners) {
    broker.endpoints.push_back({listener.name, listener.address.host, listener.address.port});
  }
  broker.rack = config.rack;
  broker.control_address = config.control_address.ToString();
  broker.format_max = kClusterLevelMax;
  broker.controller_only = config.controller_only;
  return broker;
}

void BrokerRegistration::Register() {
  MaybeBecomeReady();
  if (registering_ || stopping_) return;
  registering_ = true;
  options_.controller.Call(
      RegisterBroker{options_.formation.identity().cluster_id, options_.self},
      options_.clock.Mono() + kRegistrationTimeout,
      [this](const absl::StatusOr<ControllerResult>& reply) { OnReply(reply.status()); });
}

void BrokerRegistration::OnReply(const absl::Status& status) {
  registering_ = false;
  caught_up_once_ = caught_up_once_ || status.ok();
  is_registered_ = status.ok();
  if (status.ok() && !stopping_) options_.on_caught_up();
  if (status.ok() || stopping_) return MaybeBecomeReady();
  const Errc errc = ErrcOf(status);
  if (errc != Errc::kTimedOut && errc != Errc::kShuttingDown) return options_.on_fatal(status);
  LogInfo("waiting for a controller to register with");
  has_timed_out_ = true;
  options_.nodes.AskAround();  // The controller may have changed.
  Register();
}

void BrokerRegistration::WarnIfUnregistered(const MetadataImage& image) {
  // Until its registration, a broker applies commands that concerned earlier ones with its node.id.
  const BrokerImage* const found = image.FindNode(options_.self.node);
  const bool registered = found != nullptr && found->incarnation == options_.self.incarnation;
  if (!registered && std::exchange(is_registered_, false)) {
    LogWarn("this broker has been unregistered: it serves no clients until it is restarted");
  }
}

void BrokerRegistration::MaybeBecomeReady() {
  if (ready_ || stopping_) return;
  const std::shared_ptr<const MetadataImage> image = options_.image();
  const BrokerImage* const registered = image->FindNode(options_.self.node);
  if (registered == nullptr) return;
  BrokerImage self = options_.self;
  // A broker that was upgraded during an outage must serve the request that recovers the cluster.
  if (has_timed_out_) self.format_max = std::min(self.format_max, registered->format_max);
  if (*registered != self) return;
  if (lone_check_ != LoneCheck::kPassed && options_.formation.HasOnlyRunAlone(*image)) {
    return StartLoneCheck();
  }
  if (!options_.security_is_loaded()) return;
  ready_ = true;
  options_.on_ready();
}

void BrokerRegistration::StartLoneCheck() {
  if (std::exchange(lone_check_, LoneCheck::kRunning) == LoneCheck::kRunning) return;
  options_.formation.CheckLoneStart([this](const absl::Status& outcome) {
    if (!outcome.ok()) return options_.on_fatal(outcome);
    lone_check_ = LoneCheck::kPassed;
    MaybeBecomeReady();
  });
}

}  // namespace garam
