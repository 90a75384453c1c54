// AddRaftVoter and RemoveRaftVoter. Garam refuses them, as Kafka does with a static quorum.
#include <string>

#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/handlers.h"
#include "common/types/voter_change.h"
#include "proto/kafka/add_raft_voter.h"
#include "proto/kafka/remove_raft_voter.h"

namespace garam {
namespace {

template <class Message, class Response>
void RefuseVoterChange(Request& request) {
  if (!request.Decode<Message>()) return;
  const absl::Status access = CheckAccess(request, AclOperation::kAlter, AclResource::Cluster());
  Response response;
  response.error_code = access.ok() ? kafka::ErrorCode::kUnsupportedVersion : ToErrorCode(access);
  response.error_message = access.ok() ? kVoterChangeRefusal : std::string(access.message());
  request.Answer(response);
}

}  // namespace

void HandleAddRaftVoter(RequestPtr request) {
  RefuseVoterChange<kafka::AddRaftVoterRequest, kafka::AddRaftVoterResponse>(*request);
}

void HandleRemoveRaftVoter(RequestPtr request) {
  RefuseVoterChange<kafka::RemoveRaftVoterRequest, kafka::RemoveRaftVoterResponse>(*request);
}

}  // namespace garam
