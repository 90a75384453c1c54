// Requests about topics that several commands send.
//
// Threads and errors are those of Client.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/core/client.h"

namespace garam::client {

// Fails with the first error of any of the topics.
absl::Status DeleteTopics(Client& client, const std::vector<std::string>& topics);

// The brokers and exactly one topic, which has partitions. With `may_create`, the broker creates a
// missing topic if its configuration allows that.
absl::StatusOr<kafka::MetadataResponse> LookUpTopic(Client& client, const std::string& topic,
                                                    bool may_create);

// Repeats the look-up until no partition of the topic lacks a leader. A missing topic lacks none.
absl::Status AwaitLeaders(Client& client, const std::string& topic);

}  // namespace garam::client
