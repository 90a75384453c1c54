#include "coordinator/metadata/controller/scram_users.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "common/status.h"
#include "coordinator/metadata/controller/controller_messages.h"
#include "coordinator/metadata/image/cluster_level.h"
#include "coordinator/metadata/image/metadata_codec.h"
#include "coordinator/metadata/image/security_codec.h"
#include "proto/controller.pb.h"

namespace garam {
namespace {

ScramUserImage ScramUserIn(const MetadataImage& image, const std::string& name) {
  const auto* const found = image.scram_users().Find(name);
  return found == nullptr ? ScramUserImage() : **found;
}

absl::StatusOr<std::string> PlanScramUser(const MetadataImage& image, const std::string& name,
                                          const ScramUserImage& user) {
  if (user == ScramUserIn(image, name)) return std::string();
  RETURN_IF_ERROR(RequireSecurityLevel(image));
  if (image.scram_users().size() >= kScramUsersMax && image.scram_users().Find(name) == nullptr) {
    return MakeError(Errc::kPolicyViolation,
                     absl::StrCat("A cluster stores at most ", kScramUsersMax, " SCRAM users."));
  }
  metadata::Command command = NewCommand(kSecurityLevel);
  *command.mutable_set_scram_user() = ToProto(name, user);
  return command.SerializeAsString();
}

}  // namespace

absl::StatusOr<std::string> PlanScramChange(const MetadataImage& image, const ScramChange& change) {
  RETURN_IF_ERROR(CheckScramUser(change.user, change.upsertions));
  ScramUserImage user = ScramUserIn(image, change.user);
  for (const sasl::Mechanism mechanism : change.deletions) {
    if (user.credentials.erase(mechanism) > 0) continue;
    return MakeError(Errc::kResourceNotFound,
                     "Attempt to delete a user credential that does not exist");
  }
  for (const auto& [mechanism, credential] : change.upsertions) {
    user.credentials[mechanism] = credential;
  }
  return PlanScramUser(image, change.user, user);
}

absl::StatusOr<std::string> PlanInitialUser(const MetadataImage& image, const ScramChange& change) {
  RETURN_IF_ERROR(CheckScramUser(change.user, change.upsertions));
  ScramUserImage user = ScramUserIn(image, change.user);
  if (!user.was_initial && user.credentials.empty()) user.credentials = change.upsertions;
  user.was_initial = true;
  return PlanScramUser(image, change.user, user);
}

std::vector<ScramChange> NewInitialUsers(const MetadataImage& image,
                                         const std::vector<sasl::ScramUser>& users) {
  std::map<std::string, ScramCredentials> by_name;
  for (const sasl::ScramUser& user : users) {
    if (ScramUserIn(image, user.name).was_initial) continue;
    by_name[user.name].emplace(user.mechanism, user.credential);
  }
  std::vector<ScramChange> changes;
  for (auto& [name, credentials] : by_name) {
    changes.push_back({.user = name, .upsertions = std::move(credentials)});
  }
  return changes;
}

absl::StatusOr<AlterScramUsers::Reply> AlterScramUsers::Plan(ControllerTurn& turn) const {
  return ProposeEach(turn, changes, /*validate_only=*/false, [&](const ScramChange& change) {
    return initial ? PlanInitialUser(*turn.image, change) : PlanScramChange(*turn.image, change);
  });
}

void AlterScramUsers::Write(controller::Request& to) const {
  controller::AlterScramUsers& alter = *to.mutable_alter_scram_users();
  alter.set_initial(initial);
  for (const ScramChange& from : changes) {
    controller::ScramChange& change = *alter.add_changes();
    change.set_user(from.user);
    for (const sasl::Mechanism mechanism : from.deletions) {
      change.add_deletions(static_cast<int32_t>(mechanism));
    }
    *change.mutable_upsertions() = ToProto(from.upsertions);
  }
}

absl::StatusOr<AlterScramUsers> AlterScramUsers::Read(const controller::Request& proto) {
  const controller::AlterScramUsers& alter = proto.alter_scram_users();
  AlterScramUsers request{.initial = alter.initial()};
  for (const controller::ScramChange& from : alter.changes()) {
    ScramChange& change = request.changes.emplace_back();
    change.user = from.user();
    for (const int32_t number : from.deletions()) {
      ASSIGN_OR_RETURN(change.deletions.emplace_back(), ScramMechanismOf(number));
    }
    ASSIGN_OR_RETURN(change.upsertions, FromProto(from.upsertions()));
  }
  return request;
}

}  // namespace garam
