// Finds the dead-letter topics of a cluster, by their names, by the configurations of share groups,
// and by the headers of one record each.
//
// Threads: one.
// Errors:  those of client::Client. An error of one topic does not fail the others.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/core/client.h"
#include "client/dead_letters/conventions.h"

namespace garam::dead_letters {

struct FoundTopic {
  std::string name;
  Convention convention = Convention::kNone;
  bool is_retry = false;  // Its application still retries its records.
  // The original topic according to the sampled record, or else to the name. May be empty.
  std::string source{};
  bool is_source_guessed = false;
  absl::StatusOr<int64_t> offsets = 0;   // An upper bound of the number of letters.
  std::set<std::string> share_groups{};  // Those whose configuration names the topic.
};

struct DiscoveryStep {
  std::vector<FoundTopic> topics;
  std::optional<std::string> cursor;  // Nothing after the last step.
};

// Examines the topics that are named like dead-letter topics first, and then all others. Start with
// an empty cursor. A step examines up to 250 topics, and takes about half a second at most while
// all brokers are up.
absl::StatusOr<DiscoveryStep> DiscoverTopics(client::Client& client, client::Network& network,
                                             const std::string& cursor);

// Those of `names` that exist and that the user may describe, in the same order.
absl::StatusOr<std::vector<std::string>> ExistingTopics(client::Client& client,
                                                        std::vector<std::string> names);

// An existing topic whose name suggests that its letters go to `topic`. Empty if there is none.
absl::StatusOr<std::string> GuessSource(client::Client& client, const std::string& topic);

}  // namespace garam::dead_letters
