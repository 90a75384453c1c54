// Requests that name partitions by topic, and want one answer for each partition, however often
// they name it.
#pragma once

#include <cstddef>
#include <cstdint>  // Abseil needs it for uintptr_t.
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"

namespace garam {

// A partition that a request names, and the place of its answer.
template <class Asked, class Answer>
struct NamedPartition {
  std::string_view topic;
  const Asked* asked = nullptr;  // What the request says of it last.
  Answer* answer = nullptr;
  bool repeated = false;  // It is named more than once.
};

// Lays the answers out, in the order in which the request names their topics first. They stay where
// they are from then on.
template <class Message, class Response>
auto LayOutAnswers(const Message& message, Response& response) {
  using Asked = std::remove_cvref_t<decltype(message.topics[0].partitions[0])>;
  using Answer = std::remove_cvref_t<decltype(response.topics[0].partitions[0])>;
  struct Place {
    size_t topic;
    size_t partition;
  };
  std::vector<NamedPartition<Asked, Answer>> named;
  std::vector<Place> places;  // As `named`.
  absl::flat_hash_map<std::string_view, size_t> topics;
  absl::flat_hash_map<std::pair<size_t, int>, size_t> known;  // Where in `named`.
  for (const auto& topic : message.topics) {
    if (topic.partitions.empty()) continue;
    const size_t at = topics.try_emplace(topic.name, response.topics.size()).first->second;
    if (at == response.topics.size()) response.topics.emplace_back().name = topic.name;
    auto& answers = response.topics[at].partitions;
    for (const Asked& asked : topic.partitions) {
      const auto [found, first] = known.try_emplace({at, asked.partition_index}, named.size());
      if (first) {
        named.push_back({topic.name, &asked});
        places.push_back({at, answers.size()});
        answers.emplace_back().partition_index = asked.partition_index;
      } else {
        named[found->second].asked = &asked;
        named[found->second].repeated = true;
      }
    }
  }
  for (size_t i = 0; i < named.size(); ++i) {
    named[i].answer = &response.topics[places[i].topic].partitions[places[i].partition];
  }
  return named;
}

}  // namespace garam
