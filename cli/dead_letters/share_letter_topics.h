// Finds the dead-letter topics that the configurations of share groups name (KIP-1191).
//
// Threads: one.
// Errors:  none. The result leaves out the groups whose configuration the user may not describe,
//          and those whose coordinator does not respond.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "cli/client/client.h"

namespace garam::dead_letters {

// The share groups that write to each dead-letter topic. The topic may not exist yet.
using ShareLetterTopics = std::map<std::string, std::set<std::string>>;

ShareLetterTopics ReadShareLetterTopics(client::Client& client);

// Empty if the share group has no dead-letter topic.
std::string ReadLetterTopicOf(client::Client& client, int32_t coordinator,
                              const std::string& group);

}  // namespace garam::dead_letters
