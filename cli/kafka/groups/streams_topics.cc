#include "cli/kafka/groups/streams_topics.h"

#include <algorithm>

namespace garam::cli {

bool IsNamedAsInternal(std::string_view topic, std::string_view application) {
  if (!topic.starts_with(std::string(application) + "-")) return false;
  for (const std::string_view end :
       {"-changelog", "-repartition", "-subscription-registration-topic",
        "-subscription-response-topic"}) {
    if (topic.ends_with(end)) return true;
  }
  // The topics of a foreign-key join without a name end in the operator's number and "-topic".
  constexpr std::string_view kEnd = "-topic";
  if (!topic.ends_with(kEnd)) return false;
  topic.remove_suffix(kEnd.size());
  const std::string_view name = topic.substr(0, topic.find_last_not_of("0123456789") + 1);
  return name.size() < topic.size() &&
         (name.ends_with("-KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION-") ||
          name.ends_with("-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-"));
}

StreamsTopics TopicsOfTopology(const client::StreamsGroup& group) {
  StreamsTopics topics;
  if (!group.topology || !group.topology->subtopologies) return topics;
  for (const auto& part : *group.topology->subtopologies) {
    topics.inputs.insert(part.source_topics.begin(), part.source_topics.end());
    for (const auto& topic : part.repartition_source_topics) topics.internal.insert(topic.name);
    for (const auto& topic : part.state_changelog_topics) topics.internal.insert(topic.name);
  }
  std::erase_if(topics.internal, [&](const auto& name) { return topics.inputs.contains(name); });
  return topics;
}

}  // namespace garam::cli
