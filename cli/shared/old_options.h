// Options that Kafka's commands had before Kafka 4, and that scripts and tutorials still use.
//
// Threads: any.
#pragma once

#include <ostream>
#include <span>
#include <string_view>

#include "cli/shared/command.h"

namespace garam::cli {

// Renames or drops the old options in `invocation.arguments`, with a note on standard error for
// each. `options` are the command's own, which are never changed. Returns false if the command must
// not run because it was given a ZooKeeper address; it has then printed the command line to use.
bool ReplaceOldOptions(Invocation& invocation, std::span<const Option> options);

// Prints the deprecation warning that most of Kafka's commands print for a renamed option.
void PrintDeprecatedOption(std::string_view old_name, std::string_view name, std::ostream& out);

}  // namespace garam::cli
