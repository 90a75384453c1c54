#include "client/requests/quorum.h"

#include "common/status.h"

namespace garam::client {

absl::StatusOr<kafka::DescribeQuorumResponse> DescribeMetadataQuorum(Client& client) {
  kafka::DescribeQuorumRequest request;
  request.topics.push_back({"__cluster_metadata", {{0}}});
  ASSIGN_OR_RETURN(auto response,
                   client.Send<kafka::DescribeQuorumResponse>(Target::Any(), request));
  if (response.topics.empty()) return IncompleteResponse();
  RETURN_IF_ERROR(FirstError(response.topics[0].partitions));
  return response;
}

}  // namespace garam::client
