// Options that Kafka's commands had before Kafka 4, and that scripts and tutorials still use.
//
// Threads: any.
#pragma once

#include <span>

#include "cli/command.h"

namespace garam::cli {

// Renames or drops the old options in `invocation.arguments`, with a note on standard error for
// each. `options` are the command's own, which are never changed. Returns false if the command must
// not run because it was given ZooKeeper's address; standard error then has the line to use.
bool ReplaceOldOptions(Invocation& invocation, std::span<const Option> options);

}  // namespace garam::cli
