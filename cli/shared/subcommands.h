// The option syntax of the kafka-* commands that have subcommands, such as
// `kafka-features --bootstrap-server a:1 upgrade --feature b=1`. Long options may be abbreviated.
//
// Threads: any.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/shared/options.h"

namespace garam::cli {

struct Subcommand {
  std::string_view name;
  std::string_view help;
  std::span<const Option> options{};
};

// --help is added automatically. --bootstrap-server and --bootstrap-controller exclude each other.
struct SubcommandSyntax {
  std::string_view program;
  std::string_view summary;
  std::span<const Option> options;          // These precede the subcommand.
  std::span<const Subcommand> subcommands;  // May be empty.
  bool needs_address = true;                // One of the two bootstrap options is required.
  bool is_terse = false;                    // Print errors without the usage text.
  int help_code = 0;                        // The exit code of --help.

  const Subcommand* Find(std::string_view name) const;
  // The usage lines of a subcommand, or of the whole command if `subcommand` is null.
  std::string Usage(const Subcommand* subcommand) const;
  // The usage lines, followed by a row for each subcommand and option.
  std::string Help(const Subcommand* subcommand) const;
};

// The result's words() holds the subcommand's name, if any. Arguments after --help are ignored.
absl::StatusOr<Options> ParseSubcommand(const SubcommandSyntax& syntax,
                                        const std::vector<std::string>& arguments);

}  // namespace garam::cli
