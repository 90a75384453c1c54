// Whether the cluster has a controller. A broker that knows none names itself in its metadata, so
// that clients have somewhere to send their requests, and its metadata may be out of date.
//
// Threads: one.
#pragma once

#include <cstdint>
#include <optional>

#include "cli/client/client.h"
#include "cli/garam/session.h"

namespace garam::cli {

// The controller that responds within the time of an election. If none does, prints a warning that
// the command's output may be out of date. `named` is the controller in the broker's metadata; it
// is the result if the broker rejects the request.
std::optional<int32_t> ConfirmController(Session& session, client::Client& client, int32_t named);

}  // namespace garam::cli
