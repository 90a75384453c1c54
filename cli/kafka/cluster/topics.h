// Functions that the actions of kafka-topics share.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "cli/shared/command.h"

namespace garam::cli {

// The sorted names of the topics selected by --topic and --exclude-internal. Fails if --topic
// matches nothing, except with --list or --if-exists.
absl::StatusOr<std::vector<std::string>> ChosenTopics(client::Client& client,
                                                      const Options& options);

// Runs --describe with its filter options.
absl::Status DescribeTopics(client::Client& client, const Options& options, std::ostream& out);

}  // namespace garam::cli
