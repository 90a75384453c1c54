// Describes the metadata quorum.
//
// Threads and errors are those of Client.
#pragma once

#include "absl/status/statusor.h"
#include "client/core/client.h"
#include "proto/kafka/describe_quorum.h"

namespace garam::client {

// The response has at least one topic with at least one partition.
absl::StatusOr<kafka::DescribeQuorumResponse> DescribeMetadataQuorum(Client& client);

}  // namespace garam::client
