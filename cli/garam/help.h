// What --help says, made from the tables of cli/garam/action.h.
//
// Threads: any.
#pragma once

#include <string>

#include "cli/garam/action.h"
#include "cli/garam/arguments.h"

namespace garam::cli {

// Of everything: Garam's own commands, and Kafka's.
std::string GeneralHelp();
// Of the action that `line` names, else of its area.
std::string HelpFor(const Line& line);

}  // namespace garam::cli
