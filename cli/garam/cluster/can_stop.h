// garam cluster can-stop.
//
// Threads: one.
#pragma once

#include "absl/status/statusor.h"
#include "cli/garam/session.h"

namespace garam::cli {

absl::StatusOr<int> CanStopBroker(Session& session);

}  // namespace garam::cli
