// The tables that define Garam's own commands. `garam topic create` is the action "create" of the
// command group "topic". Parsing, help and shell completion all use these tables.
#pragma once

#include <span>
#include <string_view>

#include "absl/status/statusor.h"
#include "cli/shared/options.h"

namespace garam::cli {

class Session;

struct Action {
  std::string_view name;  // Empty if the group has no subcommands, like `garam health`.
  // The positional arguments, as the usage line shows them: "TOPIC", "TOPIC...", "[TOPIC...]" or
  // "TOPIC KEY=VALUE...". Shell completion fills in TOPIC, GROUP, BROKER, USER, OPERATION and
  // RESOURCE.
  std::string_view words{};
  std::string_view summary{};   // One line.
  std::string_view examples{};  // One command per line.
  std::span<const Option> options{};
  // Returns the exit code. An error is printed with a hint (cli/garam/hints.h).
  absl::StatusOr<int> (*run)(Session& session) = nullptr;
  std::string_view details{};  // Help text that follows the options.
};

struct CommandGroup {
  std::string_view name;
  std::string_view summary{};
  std::span<const Action> actions{};
};

// In the order in which `garam help` lists them.
std::span<const CommandGroup> CommandGroups();

// The options that every action accepts.
std::span<const Option> CommonOptions();

}  // namespace garam::cli
