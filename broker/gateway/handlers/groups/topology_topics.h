// Lists the topics of a streams topology, either in a request or as the coordinator stores it.
//
// Pure.
#pragma once

#include <string_view>
#include <vector>

namespace garam {

// The names refer to the topology's strings, and may repeat.
template <class Topology>
std::vector<std::string_view> TopicsOfTopology(const Topology& topology) {
  std::vector<std::string_view> names;
  for (const auto& part : topology.subtopologies) {
    for (const auto& name : part.source_topics) names.push_back(name);
    for (const auto& name : part.repartition_sink_topics) names.push_back(name);
    for (const auto& topic : part.repartition_source_topics) names.push_back(topic.name);
    for (const auto& topic : part.state_changelog_topics) names.push_back(topic.name);
  }
  return names;
}

}  // namespace garam
