// The BROKER_LOGGER configuration resource. There is one logger, `root`. As in Kafka, its level is
// not stored and lasts until the process exits.
//
// Threads: any.
#pragma once

#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "broker/config/config_view.h"
#include "common/ids.h"
#include "coordinator/metadata/controller/config_change.h"

namespace garam {

std::vector<ShownConfig> ShowLoggers();

// Changes the log level of the broker `name`, which must be `self`. kInvalidRequest and
// kInvalidConfig leave the level unchanged.
absl::Status ChangeLoggers(NodeId self, std::string_view name, const std::vector<ConfigEdit>& edits,
                           bool validate_only);

}  // namespace garam
