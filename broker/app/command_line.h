// garamd's command line.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace garam {

struct CommandLine {
  enum class Action { kRun, kShowHelp, kShowKeys, kShowMetrics, kShowVersion };
  Action action = Action::kRun;
  std::string file;               // The path of server.properties, or empty.
  std::vector<std::string> sets;  // The key=value arguments of --set.
};

// Parses main()'s arguments. An error's message ends with a hint.
absl::StatusOr<CommandLine> ParseCommandLine(int count, char* const* arguments);

// The part of --help that precedes the configuration keys.
std::string CommandLineHelp();

}  // namespace garam
