// Parses the arguments of Garam's own commands, such as `topic create orders -p 3 -b b:9092`, with
// the parser of common/text/arguments.h and the tables of cli/garam/action.h.
//
// Threads: any.
// Errors:  each has a hint (cli/garam/hints.h).
#pragma once

#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/garam/action.h"
#include "common/text/arguments.h"

namespace garam::cli {

struct ParsedArgs {
  const CommandGroup* group = nullptr;  // Null if the arguments name none.
  const Action* action = nullptr;       // Null if the group has subcommands and none is named.
  const Option* incomplete_option = nullptr;  // The last argument, if its value is missing.
  Options options;                            // words() holds the arguments after the action.
};

// With --help, missing arguments are not an error.
absl::StatusOr<ParsedArgs> ParseArgs(std::span<const CommandGroup> groups,
                                     const std::vector<std::string>& arguments);

// For shell completion: accepts a command line whose end is missing.
absl::StatusOr<ParsedArgs> ParsePartialArgs(std::span<const CommandGroup> groups,
                                            const std::vector<std::string>& arguments);

// Looks among the options of `action`, which may be null, and then among the common options.
// Returns null if there is no such option.
const Option* FindOption(const Action* action, std::string_view name);

OptionSpec SpecOf(const Option& option);

}  // namespace garam::cli
