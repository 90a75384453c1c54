#include "cli/garam/hints.h"

#include <algorithm>

#include "client/core/errors.h"

namespace garam::cli {
namespace {

using kafka::ErrorCode;

struct ErrorHint {
  ErrorCode code;
  std::string_view hint;
};
constexpr ErrorHint kErrorHints[] = {
    {ErrorCode::kUnknownTopicOrPartition, "`garam topic list` lists the topics."},
    {ErrorCode::kUnknownTopicId, "`garam topic list` lists the topics."},
    {ErrorCode::kTopicAlreadyExists,
     "Choose another name, or inspect the topic with `garam topic describe`."},
    {ErrorCode::kInvalidTopicException,
     "A topic name consists of up to 249 ASCII letters, digits, dots, underscores and hyphens."},
    {ErrorCode::kInvalidReplicationFactor,
     "A partition needs at least one replica and a broker that is up, and has at most one replica "
     "per broker; `garam cluster brokers` lists the brokers."},
    {ErrorCode::kInvalidPartitions,
     "The partition count can only increase; `garam topic describe` shows the partitions."},
    {ErrorCode::kInvalidConfig, "`garam config list --topic TOPIC --all` lists all settings."},
    {ErrorCode::kTopicDeletionDisabled,
     "Set delete.topic.enable=true in the brokers' server.properties and restart them."},
    {ErrorCode::kMessageTooLarge,
     "Raise the topic's limit: `garam config set --topic TOPIC max.message.bytes=BYTES`."},
    {ErrorCode::kRecordListTooLarge,
     "Raise the topic's limit: `garam config set --topic TOPIC max.message.bytes=BYTES`."},
    {ErrorCode::kOffsetOutOfRange,
     "`garam topic describe` shows the start and end offset of each partition."},
    {ErrorCode::kNotEnoughReplicas, "Start the brokers that are down; `garam health` names them."},
    {ErrorCode::kNotEnoughReplicasAfterAppend,
     "Fewer replicas are in sync than min.insync.replicas requires; run `garam health`."},
    {ErrorCode::kNonEmptyGroup,
     "Stop the group's consumers first; `garam group describe` shows where they run. A killed "
     "consumer remains a member until its session.timeout.ms expires (45 s by default)."},
    {ErrorCode::kGroupSubscribedToTopic,
     "Stop the group's consumers first; `garam group describe` shows where they run."},
    {ErrorCode::kGroupIdNotFound, "`garam group list` lists the groups."},
    {ErrorCode::kInconsistentGroupProtocol, "`garam group list` lists the groups and their types."},
    {ErrorCode::kReassignmentInProgress,
     "Wait for the reassignment to finish; `garam cluster status` shows its progress."},
    {ErrorCode::kRequestTimedOut,
     "Try again in a moment; `garam health` shows whether the cluster is healthy."},
    {ErrorCode::kTopicAuthorizationFailed,
     "`garam whoami` shows your user, and `garam acl check USER OPERATION topic:NAME` the rule "
     "that denies it."},
    {ErrorCode::kGroupAuthorizationFailed,
     "`garam whoami` shows your user, and `garam acl check USER OPERATION group:NAME` the rule "
     "that denies it."},
    {ErrorCode::kTransactionalIdAuthorizationFailed,
     "`garam whoami` shows your user, and `garam acl check USER write transactional-id:NAME` the "
     "rule that denies it."},
    {ErrorCode::kClusterAuthorizationFailed,
     "The command needs a right on the cluster, usually describe or alter. Give an "
     "administrator's settings with --command-config; `garam whoami` shows your user."},
    {ErrorCode::kSecurityDisabled,
     "Set authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer and "
     "super.users in the brokers' server.properties, and restart them."},
    {ErrorCode::kUnacceptableCredential,
     "A user needs a name and a password, and --iterations is from 4096 to 16384."},
    {ErrorCode::kUnsupportedVersion,
     "The broker is older than this command, or it is not a Kafka-compatible broker."},
};

}  // namespace

std::string HintFor(const absl::Status& status) {
  if (const auto own = client::AttachedHint(status)) return *own;
  if (client::IsAuthenticationError(status)) {
    return "The TLS and SASL settings come from the file that --command-config or the environment "
           "variable GARAM_COMMAND_CONFIG names.";
  }
  const ErrorCode code = client::CodeOf(status);
  const auto* const found = std::ranges::find(kErrorHints, code, &ErrorHint::code);
  if (found != std::end(kErrorHints)) return std::string(found->hint);
  return kafka::IsRetriable(code) ? "Try again in a moment; `garam health` shows what is wrong."
                                  : "Run the command with --help for usage and examples.";
}

}  // namespace garam::cli
