// Describes the topics and groups of a running cluster, Garam or Apache Kafka.
//
// Threads and errors are those of Client.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/backup/meter.h"
#include "cli/backup/topic.h"
#include "cli/client/client.h"
#include "cli/client/offsets.h"

namespace garam::backup {

using TopicMatcher = std::function<bool(const std::string& name)>;

// The matching topics with their configurations, sorted by name. Their partitions have no offsets
// yet. Internal topics and topics that are being restored are left out.
absl::StatusOr<std::vector<Topic>> DescribeSourceTopics(client::Client& client,
                                                        const TopicMatcher& matches, Meter& meter);

// Fills in the groups' committed offsets, and the share groups without their configurations. Call
// it before ReadLogOffsets, so that the offsets of a read_committed consumer do not lie past the
// ends.
absl::Status ReadGroupOffsets(client::Client& client, std::vector<Topic>& topics);

// Fills in the partitions' start offsets and ends.
absl::Status ReadLogOffsets(client::Client& client, client::Isolation isolation,
                            std::vector<Topic>& topics);

// The groups that have members, and have offsets or assignments in `topics`.
absl::StatusOr<std::vector<std::string>> FindActiveGroups(client::Client& client,
                                                          const std::vector<Topic>& topics);

}  // namespace garam::backup
