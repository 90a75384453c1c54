// AlterUserScramCredentials: this broker derives the stored keys on the pool, so the salted
// password does not leave it. The controller stores the keys.
#include "proto/kafka/alter_user_scram_credentials.h"

#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "broker/gateway/access.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/security/security_requests.h"
#include "common/status.h"
#include "security/sasl/scram_keys.h"

namespace garam {
namespace {

using kafka::AlterUserScramCredentialsRequest;
using kafka::AlterUserScramCredentialsResponse;

// By user. The names refer to the request's frame.
using ScramChangesByUser = std::map<std::string_view, absl::StatusOr<ScramChange>>;

absl::StatusOr<ScramChange> ScramChangeOf(
    const AlterUserScramCredentialsRequest::ScramCredentialDeletion& deletion) {
  RETURN_IF_ERROR(CheckScramName(deletion.name));
  ASSIGN_OR_RETURN(const sasl::Mechanism mechanism, ScramMechanismOf(deletion.mechanism));
  return ScramChange{.user = std::string(deletion.name), .deletions = {mechanism}};
}

absl::StatusOr<ScramChange> ScramChangeOf(
    const AlterUserScramCredentialsRequest::ScramCredentialUpsertion& upsertion) {
  RETURN_IF_ERROR(CheckScramName(upsertion.name));
  ASSIGN_OR_RETURN(const sasl::Mechanism mechanism, ScramMechanismOf(upsertion.mechanism));
  RETURN_IF_ERROR(CheckScramParameters(upsertion.salt.view(), upsertion.iterations));
  if (upsertion.salted_password.view().empty()) {
    return MakeError(Errc::kUnacceptableCredential, "Salted password must not be empty");
  }
  ScramChange change{.user = std::string(upsertion.name)};
  change.upsertions[mechanism] =
      sasl::CredentialOf(mechanism, upsertion.salted_password.view(),
                         std::string(upsertion.salt.view()), upsertion.iterations);
  return change;
}

// As in Kafka, a request may change only one credential of a user.
ScramChangesByUser ScramChangesIn(const AlterUserScramCredentialsRequest& message) {
  ScramChangesByUser changes;
  const auto add = [&changes](const auto& item) {
    const auto known = changes.find(item.name);
    if (known == changes.end()) {
      changes.emplace(item.name, ScramChangeOf(item));
    } else if (known->second.ok()) {
      known->second = MakeError(Errc::kDuplicateResource,
                                "A user credential cannot be altered twice in the same request");
    }
  };
  for (const auto& deletion : message.deletions) add(deletion);
  for (const auto& upsertion : message.upsertions) add(upsertion);
  return changes;
}

std::string ScramChangeInWords(const ScramChange& change) {
  const bool deletes = change.upsertions.empty();
  const sasl::Mechanism mechanism =
      deletes ? change.deletions.front() : change.upsertions.begin()->first;
  return absl::StrCat(deletes ? "deleted the " : "set the ", std::string(sasl::NameOf(mechanism)),
                      " credential of user ", change.user);
}

// `outcomes` has one status for each valid change, in order.
void AnswerScramChanges(Request& request, const ScramChangesByUser& changes,
                        const std::vector<absl::Status>& outcomes) {
  AlterUserScramCredentialsResponse response;
  size_t next = 0;
  for (const auto& [user, change] : changes) {
    const absl::Status& status = change.ok() ? outcomes[next++] : change.status();
    auto& result = response.results.emplace_back();
    result.user = user;
    SetSecurityResult(result, status);
    if (status.ok()) AuditChange(request, ScramChangeInWords(*change));
  }
  request.Answer(response);
}

void SendScramChanges(const RequestPtr& request, ScramChangesByUser changes) {
  AlterScramUsers alter;
  for (const auto& [user, change] : changes) {
    if (change.ok()) alter.changes.push_back(*change);
  }
  if (alter.changes.empty()) return AnswerScramChanges(*request, changes, {});
  Broker& broker = request->broker();
  broker.AskController(
      std::move(alter), broker.clock().Mono() + kTimeLimit, request->services().shard,
      [request, sent = std::move(changes)](const std::vector<absl::Status>& outcomes) {
        AnswerScramChanges(*request, sent, outcomes);
      });
}

// The response has no error of its own, so each user gets one. A request with too many items gets
// results for the first ones only.
void RefuseScramChanges(Request& request, const AlterUserScramCredentialsRequest& message,
                        const absl::Status& status) {
  std::set<std::string_view> users;
  const auto add = [&users](const auto& items) {
    for (size_t i = 0; i < items.size() && i < kSecurityItemsMax; ++i) users.insert(items[i].name);
  };
  add(message.deletions);
  add(message.upsertions);
  AlterUserScramCredentialsResponse response;
  for (const std::string_view user : users) response.results.emplace_back().user = user;
  FailSecurityResults(response.results, status);
  request.Answer(response);
}

}  // namespace

void HandleAlterUserScramCredentials(RequestPtr request) {
  auto decoded = request->Decode<AlterUserScramCredentialsRequest>();
  if (!decoded.has_value()) return;
  const absl::Status admitted = AdmitSecurityRequest(
      *request, AclOperation::kAlter, decoded->deletions.size() + decoded->upsertions.size());
  if (!admitted.ok()) return RefuseScramChanges(*request, *decoded, admitted);
  OnHeavyPool(
      request, [message = *std::move(decoded)] { return ScramChangesIn(message); },
      [request](ScramChangesByUser changes) { SendScramChanges(request, std::move(changes)); });
}

}  // namespace garam
