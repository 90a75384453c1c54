// DeleteShareGroupOffsets: deletes the states of whole topics from a share group that has no
// members.
#include "proto/kafka/delete_share_group_offsets.h"

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "broker/gateway/handlers/group_calls.h"
#include "broker/gateway/handlers/groups/group_features.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/share/share_offsets.h"

namespace garam {
namespace {

using kafka::DeleteShareGroupOffsetsRequest;
using kafka::DeleteShareGroupOffsetsResponse;
using ShareTopicStatuses = std::vector<absl::Status>;

// Adds an entry for each distinct topic to `response`. Returns the ids of those without an error.
std::vector<TopicId> FindShareTopicsToDelete(Request& request,
                                             const DeleteShareGroupOffsetsRequest& message,
                                             DeleteShareGroupOffsetsResponse& response) {
  std::vector<std::string_view> names;
  names.reserve(message.topics.size());
  for (const auto& topic : message.topics) names.push_back(topic.topic_name);
  const std::shared_ptr<const MetadataImage> image = request.broker().image();
  std::vector<TopicId> ids;
  for (const std::string& name : EachOnce(names)) {
    auto& result = response.responses.emplace_back();
    result.topic_name = name;
    const absl::Status access = CheckAccess(request, AclOperation::kRead, AclResource::Topic(name));
    if (const auto topic = access.ok() ? image->FindTopic(name) : nullptr) {
      ids.push_back(topic->id);
      result.topic_id = topic->id;
    } else {
      SetErrorAndMessage(result, access.ok() ? NoSuchTopicPartition() : access);
    }
  }
  return ids;
}

// `statuses` has one element for each entry of `response` that has no error yet.
void CompleteShareOffsetsDeletion(Request& request, const std::string& group,
                                  const ShareTopicStatuses& statuses,
                                  DeleteShareGroupOffsetsResponse& response) {
  auto status = statuses.begin();
  for (auto& result : response.responses) {
    if (result.error_code != kafka::ErrorCode::kNone) continue;
    SetErrorAndMessage(result, *status);
    if (status->ok()) {
      AuditChange(request, absl::StrCat("deleted the offsets of share group ", group, " for topic ",
                                        result.topic_name));
    } else {
      result.topic_id = {};
    }
    ++status;
  }
}

}  // namespace

void HandleDeleteShareGroupOffsets(RequestPtr request) {
  const auto message = request->Decode<DeleteShareGroupOffsetsRequest>();
  if (!message.has_value()) return;
  const std::string group(message->group_id);
  DeleteShareGroupOffsetsResponse response;
  absl::Status admitted = CheckShareGroupsEnabled(*request);
  if (admitted.ok())
    admitted = CheckAccess(*request, AclOperation::kDelete, AclResource::Group(group));
  if (!admitted.ok()) {
    SetErrorAndMessage(response, admitted);
    return request->Answer(response);
  }
  std::vector<TopicId> topics = FindShareTopicsToDelete(*request, *message, response);
  CallCoordinator<ShareTopicStatuses>(
      *request, group,
      [group, topics = std::move(topics)](GroupCoordinator& groups,
                                          DoneWith<ShareTopicStatuses> done) {
        groups.shares().DeleteOffsets(group, topics, std::move(done));
      },
      [request, group,
       response = std::move(response)](const absl::StatusOr<ShareTopicStatuses>& statuses) mutable {
        SetErrorAndMessage(response, statuses.status());
        if (statuses.ok()) {
          CompleteShareOffsetsDeletion(*request, group, *statuses, response);
        } else {
          response.responses.clear();
        }
        request->Answer(response);
      });
}

}  // namespace garam
