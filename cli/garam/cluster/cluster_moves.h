// `garam cluster drain` and `garam cluster reassign`. The command plans the moves
// (client/admin/move_plan.h), and the cluster executes them.
#pragma once

#include <cstddef>
#include <optional>

#include "absl/status/statusor.h"
#include "cli/garam/session.h"
#include "client/core/client.h"

namespace garam::cli {

absl::StatusOr<int> DrainBroker(Session& session);
absl::StatusOr<int> ReassignTopics(Session& session);

// The number of partitions that are being reassigned, or nothing if the user may not ask.
absl::StatusOr<std::optional<size_t>> CountMoving(client::Client& client);

}  // namespace garam::cli
