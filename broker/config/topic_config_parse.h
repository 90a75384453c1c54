// The settings of topics: which keys there are, what their values may be, and what they come to
// under a broker's defaults.
//
// Threads: any. Errors: kInvalidConfig naming the key.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/config/topic_config.h"
#include "coordinator/metadata/controller/controller.h"

namespace garam {

struct ParsedTopicConfig {
  TopicConfig config{};
  std::vector<EffectiveConfig> effective{};  // Every key, by name, with where its value comes from.
};

// Checks `given` (a topic's own settings) and puts it over `defaults` (BrokerConfig's
// topic_defaults, which are valid).
absl::StatusOr<ParsedTopicConfig> ParseTopicConfig(
    const std::map<std::string, std::string>& given,
    const std::map<std::string, std::string>& defaults);

// The same for whoever has to go on with what is stored: a setting that this build does not know or
// take counts as not set, and leaves the others their meaning. What keeps records must not go
// because of what a newer broker stored beside it.
TopicConfig StoredTopicConfig(std::map<std::string, std::string> given,
                              const std::map<std::string, std::string>& defaults);

}  // namespace garam
