#include "client/core/errors.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "absl/strings/cord.h"

namespace garam::client {
namespace {

using kafka::ErrorCode;

constexpr char kPayload[] = "garam/kafka-error";
constexpr char kTlsPayload[] = "garam/tls-error";
constexpr std::string_view kExceptionPackage = "org.apache.kafka.common.errors";

struct ErrorInfo {
  ErrorCode code;
  std::string_view exception;  // Empty: the code's name in camel case.
  std::string_view text;       // Empty: brokers always send one.
};
// The texts match Kafka's exactly, so that a web search finds them.
constexpr ErrorInfo kErrorInfos[] = {
    {ErrorCode::kUnknownServerError, "UnknownServerException",
     "The server experienced an unexpected error when processing the request."},
    {ErrorCode::kOffsetOutOfRange, "",
     "The requested offset is not within the range of offsets maintained by the server."},
    {ErrorCode::kCorruptMessage, "CorruptRecordException", ""},
    {ErrorCode::kUnknownTopicOrPartition, "", "This server does not host this topic-partition."},
    {ErrorCode::kLeaderNotAvailable, "", "The partition has no leader."},
    {ErrorCode::kRequestTimedOut, "TimeoutException", "The request timed out."},
    {ErrorCode::kBrokerNotAvailable, "", "The broker is not available."},
    {ErrorCode::kMessageTooLarge, "RecordTooLargeException", ""},
    {ErrorCode::kStaleControllerEpoch, "ControllerMovedException", ""},
    {ErrorCode::kOffsetMetadataTooLarge, "OffsetMetadataTooLarge", ""},
    {ErrorCode::kNetworkException, "", "The server disconnected before a response was received."},
    {ErrorCode::kCoordinatorLoadInProgress, "",
     "The coordinator is loading and hence can't process requests."},
    {ErrorCode::kCoordinatorNotAvailable, "", "The coordinator is not available."},
    {ErrorCode::kNotCoordinator, "", "This is not the correct coordinator."},
    {ErrorCode::kInvalidTopicException, "",
     "The request attempted to perform an operation on an invalid topic."},
    {ErrorCode::kRecordListTooLarge, "RecordBatchTooLargeException", ""},
    {ErrorCode::kNotEnoughReplicas, "",
     "Messages are rejected since there are fewer in-sync replicas than required."},
    {ErrorCode::kInvalidGroupId, "", "The group id is invalid."},
    {ErrorCode::kUnknownMemberId, "", "The coordinator is not aware of this member."},
    {ErrorCode::kRebalanceInProgress, "", "The group is rebalancing, so a rejoin is needed."},
    {ErrorCode::kTopicAuthorizationFailed, "TopicAuthorizationException",
     "Topic authorization failed."},
    {ErrorCode::kGroupAuthorizationFailed, "GroupAuthorizationException",
     "Group authorization failed."},
    {ErrorCode::kClusterAuthorizationFailed, "ClusterAuthorizationException",
     "Cluster authorization failed."},
    {ErrorCode::kUnsupportedVersion, "", "The version of API is not supported."},
    {ErrorCode::kTopicAlreadyExists, "TopicExistsException",
     "Topic with this name already exists."},
    {ErrorCode::kInvalidPartitions, "", "Number of partitions is below 1."},
    {ErrorCode::kInvalidReplicationFactor, "",
     "Replication factor is below 1 or larger than the number of available brokers."},
    {ErrorCode::kInvalidReplicaAssignment, "", "Replica assignment is invalid."},
    {ErrorCode::kInvalidConfig, "InvalidConfigurationException", "Configuration is invalid."},
    {ErrorCode::kNotController, "", "This is not the correct controller for this cluster."},
    {ErrorCode::kPolicyViolation, "", "Request parameters do not satisfy the configured policy."},
    {ErrorCode::kOutOfOrderSequenceNumber, "OutOfOrderSequenceException", ""},
    {ErrorCode::kDuplicateSequenceNumber, "DuplicateSequenceException", ""},
    {ErrorCode::kInvalidTxnState, "",
     "The producer attempted a transactional operation in an invalid state."},
    {ErrorCode::kInvalidProducerIdMapping, "InvalidPidMappingException", ""},
    {ErrorCode::kInvalidTransactionTimeout, "InvalidTxnTimeoutException", ""},
    {ErrorCode::kTransactionalIdAuthorizationFailed, "TransactionalIdAuthorizationException",
     "Transactional Id authorization failed."},
    {ErrorCode::kSecurityDisabled, "", "Security features are disabled."},
    {ErrorCode::kKafkaStorageError, "KafkaStorageException",
     "Disk error when trying to access log file on the disk."},
    {ErrorCode::kLogDirNotFound, "",
     "The user-specified log directory is not found in the broker config."},
    {ErrorCode::kSaslAuthenticationFailed, "SaslAuthenticationException", ""},
    {ErrorCode::kReassignmentInProgress, "", "A partition reassignment is in progress."},
    {ErrorCode::kDelegationTokenAuthDisabled, "DelegationTokenDisabledException", ""},
    {ErrorCode::kDelegationTokenRequestNotAllowed, "UnsupportedByAuthenticationException", ""},
    {ErrorCode::kDelegationTokenAuthorizationFailed, "DelegationTokenAuthorizationException", ""},
    {ErrorCode::kNonEmptyGroup, "GroupNotEmptyException", "The group is not empty."},
    {ErrorCode::kGroupIdNotFound, "", "The group id does not exist."},
    {ErrorCode::kTopicDeletionDisabled, "", "Topic deletion is disabled."},
    {ErrorCode::kFencedLeaderEpoch, "",
     "The leader epoch in the request is older than the epoch on the broker."},
    {ErrorCode::kUnknownLeaderEpoch, "",
     "The leader epoch in the request is newer than the epoch on the broker."},
    {ErrorCode::kOffsetNotAvailable, "",
     "The leader high watermark has not caught up from a recent leader election so the offsets "
     "cannot be guaranteed to be monotonically increasing."},
    {ErrorCode::kPreferredLeaderNotAvailable, "", "The preferred leader was not available."},
    {ErrorCode::kEligibleLeadersNotAvailable, "",
     "Eligible topic partition leaders are not available."},
    {ErrorCode::kElectionNotNeeded, "", "Leader election not needed for topic partition."},
    {ErrorCode::kNoReassignmentInProgress, "", "No partition reassignment is in progress."},
    {ErrorCode::kGroupSubscribedToTopic, "",
     "Deleting offsets of a topic is forbidden while the consumer group is actively subscribed to "
     "it."},
    {ErrorCode::kInvalidRecord, "org.apache.kafka.common.InvalidRecordException", ""},
    {ErrorCode::kUnstableOffsetCommit, "", "There are unstable offsets that need to be cleared."},
    {ErrorCode::kThrottlingQuotaExceeded, "", "The throttling quota has been exceeded."},
    {ErrorCode::kResourceNotFound, "",
     "A request illegally referred to a resource that does not exist."},
    {ErrorCode::kDuplicateResource, "", "A request illegally referred to the same resource twice."},
    {ErrorCode::kInvalidUpdateVersion, "", "The given update version was invalid."},
    {ErrorCode::kFeatureUpdateFailed, "",
     "Unable to update finalized features due to an unexpected server error."},
    {ErrorCode::kPrincipalDeserializationFailure, "PrincipalDeserializationException", ""},
    {ErrorCode::kUnknownTopicId, "", "This server does not host this topic ID."},
    {ErrorCode::kBrokerIdNotRegistered, "", "The given broker ID was not registered."},
    {ErrorCode::kTransactionalIdNotFound, "", "The transactionalId could not be found."},
    {ErrorCode::kFetchSessionTopicIdError, "FetchSessionTopicIdException", ""},
    {ErrorCode::kInvalidRecordState, "",
     "The record state is invalid. The acknowledgement of delivery could not be completed."},
    {ErrorCode::kShareSessionNotFound, "", "The share session was not found."},
    {ErrorCode::kInvalidShareSessionEpoch, "", "The share session epoch is invalid."},
    {ErrorCode::kFencedStateEpoch, "",
     "The coordinator rejected the request because the state epoch did not match."},
    {ErrorCode::kShareSessionLimitReached, "", "The limit of share sessions has been reached."},
    {ErrorCode::kInvalidRegularExpression, "InvalidRegularExpression", ""},
};

const ErrorInfo* Find(ErrorCode code) {
  const auto* info = std::find_if(std::begin(kErrorInfos), std::end(kErrorInfos),
                                  [&](const ErrorInfo& each) { return each.code == code; });
  return info == std::end(kErrorInfos) ? nullptr : info;
}

// UNKNOWN_TOPIC_OR_PARTITION is an UnknownTopicOrPartitionException.
std::string CamelCase(ErrorCode code) {
  std::string name;
  bool is_first = true;
  for (const char letter : kafka::ErrorCodeName(code)) {
    if (letter != '_') name += is_first ? letter : static_cast<char>(std::tolower(letter));
    is_first = letter == '_';
  }
  return name.ends_with("Exception") ? name : name + "Exception";
}

}  // namespace

absl::Status KafkaError(ErrorCode code, std::string_view message) {
  if (code == ErrorCode::kNone) return absl::OkStatus();
  const ErrorInfo* info = Find(code);
  if (message.empty() && info != nullptr) message = info->text;
  if (message.empty()) message = kafka::ErrorCodeName(code);
  absl::Status status(absl::StatusCode::kUnknown, {message.data(), message.size()});
  status.SetPayload(kPayload, absl::Cord(std::to_string(static_cast<int>(code))));
  return status;
}

absl::Status TlsError(std::string_view message) {
  absl::Status status = KafkaError(ErrorCode::kSaslAuthenticationFailed, message);
  status.SetPayload(kTlsPayload, {});
  return status;
}

absl::Status TopicAuthorizationError(std::string_view topic) {
  return KafkaError(ErrorCode::kTopicAuthorizationFailed,
                    fmt::format("Not authorized to access topics: [{}]", topic));
}

absl::Status InvalidTopicError(std::string_view topic) {
  return KafkaError(ErrorCode::kInvalidTopicException, fmt::format("Invalid topics: [{}]", topic));
}

bool IsAuthenticationError(const absl::Status& status) {
  const ErrorCode code = CodeOf(status);
  return code == ErrorCode::kSaslAuthenticationFailed ||
         code == ErrorCode::kUnsupportedSaslMechanism || code == ErrorCode::kIllegalSaslState;
}

ErrorCode CodeOf(const absl::Status& status) {
  if (status.ok()) return ErrorCode::kNone;
  const auto payload = status.GetPayload(kPayload);
  if (!payload) return ErrorCode::kUnknownServerError;
  return static_cast<ErrorCode>(std::stoi(std::string(*payload)));
}

std::string ExceptionName(const absl::Status& status) {
  if (!status.GetPayload(kPayload)) return {};
  if (status.GetPayload(kTlsPayload)) {
    return fmt::format("{}.SslAuthenticationException", kExceptionPackage);
  }
  const ErrorCode code = CodeOf(status);
  const ErrorInfo* info = Find(code);
  if (info == nullptr || info->exception.empty())
    return fmt::format("{}.{}", kExceptionPackage, CamelCase(code));
  return info->exception.starts_with("org.")
             ? std::string(info->exception)
             : fmt::format("{}.{}", kExceptionPackage, info->exception);
}

}  // namespace garam::client
