// Checks whether the cluster has a controller. A broker that knows of none reports itself as the
// controller, so that clients can send their requests somewhere. Its metadata may be out of date.
//
// Threads: one.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cli/garam/session.h"
#include "client/core/client.h"
#include "client/requests/quorum.h"

namespace garam::cli {

// Like DescribeMetadataQuorum, but fails with a retriable error if no controller responds in 3 s.
absl::StatusOr<kafka::DescribeQuorumResponse> DescribeQuorumPromptly(client::Client& client);

// What a broker can report without a controller, such as a hung disk or a second cluster. Returns
// an empty string if there is nothing, or if no broker responds within a second.
std::string ReadClusterProblem(client::Client& client);

// Returns the controller if it responds within 3 s. Otherwise warns that the command's output may
// be out of date. `named` is the controller in the broker's metadata; it is returned if the request
// fails with an error that is not retriable.
std::optional<int32_t> ConfirmController(Session& session, client::Client& client, int32_t named);

}  // namespace garam::cli
