// Chooses the address that the console's equivalent commands name.
//
// Threads:   any. Pure.
// Ownership: the result points into the advertised listeners of `config`.
#pragma once

#include "broker/config/broker_config.h"

namespace garam::console {

struct CommandListeners {
  const Listener* inside;  // Works where the broker runs, for example under `docker exec`.
  const Listener* outside = nullptr;  // For the host of the broker's container, if it differs.
};

// `config` must have a Kafka listener.
CommandListeners ChooseCommandListeners(const BrokerConfig& config);

}  // namespace garam::console
