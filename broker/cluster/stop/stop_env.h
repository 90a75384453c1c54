// The parts of Cluster that the classes of this directory use. They outlive those classes.
#pragma once

#include <functional>

#include "broker/cluster/formation/broker_registration.h"
#include "broker/cluster/metadata/controller_client.h"
#include "broker/cluster/metadata/metadata_host.h"
#include "broker/cluster/nodes/degradation_watch.h"
#include "broker/cluster/nodes/leader_table.h"
#include "broker/cluster/nodes/node_manager.h"
#include "broker/cluster/stop/node_processes.h"
#include "broker/config/broker_config.h"
#include "common/clock.h"
#include "common/executor.h"

namespace garam {

struct StopEnv {
  Executor& executor;  // Executor 0.
  const Clock& clock;
  const BrokerConfig& config;
  const NodeManager& nodes;
  NodeProcesses& processes;
  const LeaderTable& leaders;
  const DegradationWatch& degradation;
  const BrokerRegistration& registration;
  const MetadataHost& metadata;
  ControllerClient& controller;
  std::function<LeaderState(RaftGroupId)> state_of;  // See LeaderTracker::StateOf.
};

}  // namespace garam
