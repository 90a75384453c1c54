#include "console/api/errors.h"

#include <string>

#include "client/core/errors.h"
#include "client/core/hint.h"

namespace garam::console {
namespace {

bool IsKafkaError(const absl::Status& error) { return !client::ExceptionName(error).empty(); }

unsigned StatusOfKafkaError(kafka::ErrorCode code) {
  using enum kafka::ErrorCode;
  switch (code) {
    case kClusterAuthorizationFailed:
    case kGroupAuthorizationFailed:
    case kTopicAuthorizationFailed:
    case kTransactionalIdAuthorizationFailed:
      return 403;
    case kGroupIdNotFound:
    case kResourceNotFound:
    case kTransactionalIdNotFound:
    case kUnknownTopicId:
    case kUnknownTopicOrPartition:
      return 404;
    case kNonEmptyGroup:
    case kProducerFenced:
    case kReassignmentInProgress:
    case kSecurityDisabled:
    case kTopicAlreadyExists:
    case kTopicDeletionDisabled:
      return 409;
    case kUnknownServerError:
      return 500;
    default:
      return kafka::IsRetriable(code) ? 503 : 400;
  }
}

}  // namespace

boost::json::object ErrorJson(const absl::Status& error) {
  boost::json::object json{
      {"code", IsKafkaError(error) ? std::string(kafka::ErrorCodeName(client::CodeOf(error)))
                                   : absl::StatusCodeToString(error.code())},
      {"message", std::string(error.message())}};
  if (const std::optional<std::string> hint = client::AttachedHint(error)) json["hint"] = *hint;
  return json;
}

unsigned StatusOfError(const absl::Status& error) {
  if (IsKafkaError(error)) return StatusOfKafkaError(client::CodeOf(error));
  switch (error.code()) {
    case absl::StatusCode::kInvalidArgument:
    case absl::StatusCode::kOutOfRange:
    case absl::StatusCode::kResourceExhausted:
      return 400;
    case absl::StatusCode::kPermissionDenied:
      return 403;
    case absl::StatusCode::kNotFound:
      return 404;
    case absl::StatusCode::kAborted:
    case absl::StatusCode::kAlreadyExists:
    case absl::StatusCode::kFailedPrecondition:
      return 409;
    case absl::StatusCode::kCancelled:
    case absl::StatusCode::kDeadlineExceeded:
    case absl::StatusCode::kUnavailable:
      return 503;
    default:
      return 500;
  }
}

}  // namespace garam::console
