// The --help texts, generated from the tables of cli/garam/action.h.
//
// Threads: any.
#pragma once

#include <string>

#include "cli/garam/action.h"
#include "cli/garam/arguments.h"

namespace garam::cli {

// Lists all commands: Garam's own and Kafka's.
std::string GeneralHelp();
// The help of the selected action, or else of the selected group, or else the general help.
std::string HelpFor(const ParsedArgs& parsed);

}  // namespace garam::cli
