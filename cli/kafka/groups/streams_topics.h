// The topics that belong to a Kafka Streams application.
//
// Threads: any; no state.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "client/requests/groups.h"

namespace garam::cli {

// Whether Kafka Streams gives such a name to an internal topic of the application.
bool IsNamedAsInternal(std::string_view topic, std::string_view application);

struct StreamsTopics {
  std::set<std::string> inputs;
  std::set<std::string> internal;  // Changelog and repartition topics that are not inputs.
};
// Empty if the coordinator has not configured the group's topology.
StreamsTopics TopicsOfTopology(const client::StreamsGroup& group);

}  // namespace garam::cli
