// DeleteGroups: empty ones, with their offsets.
#include "proto/kafka/delete_groups.h"

#include <memory>
#include <utility>

#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/group_calls.h"
#include "broker/gateway/handlers/handlers.h"

namespace garam {

void HandleDeleteGroups(RequestPtr request) {
  const auto message = request->Decode<kafka::DeleteGroupsRequest>();
  if (!message.has_value()) return;
  AnswerEachGroup<Nothing>(
      request, AclOperation::kDelete, message->groups_names, &kafka::DeleteGroupsResponse::results,
      [](GroupCoordinator& coordinator, const std::string& group, DoneWith<Nothing> done) {
        coordinator.DeleteGroup(group,
                                [done = std::move(done)](const absl::Status& status) mutable {
                                  std::move(done)(ToNothing(status));
                                });
      },
      [request](auto& answer, const absl::StatusOr<Nothing>& result) {
        answer.error_code = ToErrorCode(result.status());
        if (result.ok()) AuditChange(*request, "deleted group " + answer.group_id);
      });
}

}  // namespace garam
