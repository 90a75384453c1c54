// The entry point of Garam's own commands.
#pragma once

#include "cli/garam/session.h"
#include "cli/shared/command.h"

namespace garam::cli {

// Returns the exit code: 0 for success, 1 for an error or a failed check, 2 for a usage error.
int RunGaram(Invocation& invocation, const Environment& environment);

}  // namespace garam::cli
