// The table of the kafka-* commands.
#pragma once

#include <span>
#include <string_view>

#include "cli/shared/command.h"

namespace garam::cli {

struct Command {
  std::string_view name;
  CommandFunction run;
  std::string_view summary;
};

// Sorted by name.
std::span<const Command> Commands();
// Accepts the name with or without `.sh`. Returns null if there is no such command.
const Command* FindCommand(std::string_view name);

}  // namespace garam::cli
