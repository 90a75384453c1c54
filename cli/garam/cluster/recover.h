// `garam cluster recover`: shows the plan for a recovery from the loss of brokers, and carries it
// out on request (docs/recovery.md). Every step can be repeated.
#pragma once

#include "absl/status/statusor.h"
#include "cli/garam/session.h"

namespace garam::cli {

absl::StatusOr<int> RecoverCluster(Session& session);

}  // namespace garam::cli
