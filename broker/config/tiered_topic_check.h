// Kafka's rules for the configuration of a tiered topic.
//
// Threads: any. Errors: kInvalidConfig, with Kafka's messages.
#pragma once

#include "absl/status/status.h"
#include "broker/config/tiering_settings.h"
#include "broker/config/topic_config.h"

namespace garam {

// `broker` has the settings of the controller. A topic that is not tiered always passes.
absl::Status CheckTieredTopic(const TopicConfig& topic, const TieringSettings& broker);

}  // namespace garam
