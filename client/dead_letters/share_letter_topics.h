// Finds the dead-letter topics that the configurations of share groups name (KIP-1191).
//
// Threads: one.
// Errors:  only AwaitLetterTopicOf fails. The other functions leave out the groups whose
//          coordinator does not respond. All skip a configuration that the user may not describe.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "client/core/client.h"

namespace garam::dead_letters {

// The share groups that write to each dead-letter topic. The topic may not exist yet.
using ShareLetterTopics = std::map<std::string, std::set<std::string>>;

ShareLetterTopics ReadShareLetterTopics(client::Client& client);

// Empty if the share group has no dead-letter topic.
std::string ReadLetterTopicOf(client::Client& client, int32_t coordinator,
                              const std::string& group);

// The same, but finds the coordinator and waits for it. Fails with the errors of client::Client.
absl::StatusOr<std::string> AwaitLetterTopicOf(client::Client& client, const std::string& group);

}  // namespace garam::dead_letters
