// Decides whether a topic accepts dead letters (KIP-1191).
//
// Threads: any. Pure.
// Errors:  each message tells an operator what to change.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "broker/config/share_config.h"
#include "broker/config/topic_config.h"

namespace garam {

// `config` is null if the topic does not exist. kUnknownTopic if that is the only problem.
absl::Status CheckLetterTopic(const std::string& topic, const TopicConfig* config,
                              const DeadLetterPolicy& policy);

// The size of the largest batch of dead letters that the topic accepts.
size_t LetterBatchBytesMax(const TopicConfig& config);

// For the leader of the dead-letter partition, whose settings may be newer than the sender's.
absl::Status CheckLetterBatch(std::string_view batch, const std::string& topic,
                              const TopicConfig& config);

}  // namespace garam
