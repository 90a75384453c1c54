// The ACLs and the SCRAM users of a MetadataImage.
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "common/status.h"
#include "coordinator/metadata/image/metadata_codec.h"
#include "coordinator/metadata/image/metadata_image.h"
#include "coordinator/metadata/image/security_codec.h"
#include "proto/metadata.pb.h"

namespace garam {

// A broker must not skip a Deny ACL, so an invalid ACL makes the whole command corrupt.
absl::Status MetadataImage::ChangeAcls(const metadata::Acls& command,
                                       bool (AclSet::*change)(const Acl&)) {
  for (const metadata::Acl& proto : command.acls()) {
    const Acl acl = FromProto(proto);
    if (!CheckAcl(acl).ok()) return DamagedMetadata("an invalid ACL");
    if ((acls_.*change)(acl)) acls_index_ = applied_index_;
  }
  return absl::OkStatus();
}

absl::Status MetadataImage::Change(const metadata::SetScramUser& command) {
  absl::StatusOr<ScramCredentials> credentials = FromProto(command.credentials());
  if (!credentials.ok() || !CheckScramUser(command.name(), *credentials).ok()) {
    return DamagedMetadata("an invalid SCRAM user");
  }
  if (credentials->empty() && !command.was_initial()) {
    scram_users_ = scram_users_.Erase(command.name());
    return absl::OkStatus();
  }
  ScramUserImage user{.credentials = *std::move(credentials), .was_initial = command.was_initial()};
  scram_users_ =
      scram_users_.Set(command.name(), std::make_shared<const ScramUserImage>(std::move(user)));
  return absl::OkStatus();
}

absl::Status MetadataImage::ChangeSecurity(const metadata::Command& command) {
  if (command.has_create_acls()) return ChangeAcls(command.create_acls(), &AclSet::Add);
  if (command.has_delete_acls()) return ChangeAcls(command.delete_acls(), &AclSet::Remove);
  return Change(command.set_scram_user());
}

std::optional<sasl::ScramCredential> MetadataImage::FindScramCredential(
    sasl::Mechanism mechanism, std::string_view user) const {
  const auto* const found = scram_users_.Find(user);
  if (found == nullptr) return std::nullopt;
  const auto credential = (*found)->credentials.find(mechanism);
  if (credential == (*found)->credentials.end()) return std::nullopt;
  return credential->second;
}

}  // namespace garam
