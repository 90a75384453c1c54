// Visits the error codes of a response, at any nesting level.
//
// Pure.
#pragma once

#include <optional>
#include <vector>

#include "proto/kafka/error_code.h"

namespace garam {

template <class Message, class Visit>
void ForEachError(const Message& message, const Visit& visit);

template <class Part, class Visit>
void ForEachError(const std::vector<Part>& parts, const Visit& visit) {
  for (const Part& part : parts) ForEachError(part, visit);
}

template <class Part, class Visit>
void ForEachError(const std::optional<Part>& part, const Visit& visit) {
  if (part) ForEachError(*part, visit);
}

// Descends into the fields, by name, in which Kafka's responses have nested error codes.
template <class Message, class Visit>
void ForEachError([[maybe_unused]] const Message& message, [[maybe_unused]] const Visit& visit) {
  if constexpr (requires { message.error_code; }) {
    if (message.error_code != kafka::ErrorCode::kNone) visit(message.error_code);
  }
  if constexpr (requires { message.partition_error_code; }) {
    if (message.partition_error_code != kafka::ErrorCode::kNone)
      visit(message.partition_error_code);
  }
  if constexpr (requires { message.acknowledge_error_code; }) {
    if (message.acknowledge_error_code != kafka::ErrorCode::kNone)
      visit(message.acknowledge_error_code);
  }
  if constexpr (requires { message.coordinators; }) ForEachError(message.coordinators, visit);
  if constexpr (requires { message.entries; }) ForEachError(message.entries, visit);
  if constexpr (requires { message.filter_results; }) ForEachError(message.filter_results, visit);
  if constexpr (requires { message.groups; }) ForEachError(message.groups, visit);
  if constexpr (requires { message.markers; }) ForEachError(message.markers, visit);
  if constexpr (requires { message.matching_acls; }) ForEachError(message.matching_acls, visit);
  if constexpr (requires { message.members; }) ForEachError(message.members, visit);
  if constexpr (requires { message.partition_responses; })
    ForEachError(message.partition_responses, visit);
  if constexpr (requires { message.partition_result; })
    ForEachError(message.partition_result, visit);
  if constexpr (requires { message.partitions; }) ForEachError(message.partitions, visit);
  if constexpr (requires { message.replica_election_results; })
    ForEachError(message.replica_election_results, visit);
  if constexpr (requires { message.responses; }) ForEachError(message.responses, visit);
  if constexpr (requires { message.results; }) ForEachError(message.results, visit);
  if constexpr (requires { message.results_by_partition; })
    ForEachError(message.results_by_partition, visit);
  if constexpr (requires { message.results_by_topic_v3_and_below; })
    ForEachError(message.results_by_topic_v3_and_below, visit);
  if constexpr (requires { message.results_by_transaction; })
    ForEachError(message.results_by_transaction, visit);
  if constexpr (requires { message.topic_results; }) ForEachError(message.topic_results, visit);
  if constexpr (requires { message.topics; }) ForEachError(message.topics, visit);
  if constexpr (requires { message.transaction_states; })
    ForEachError(message.transaction_states, visit);
  if constexpr (requires { message.windows; }) ForEachError(message.windows, visit);
}

}  // namespace garam
