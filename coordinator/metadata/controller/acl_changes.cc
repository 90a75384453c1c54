#include "coordinator/metadata/controller/acl_changes.h"

#include <set>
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

// Collects the new ACLs of one request, which become one command.
class NewAcls {
 public:
  explicit NewAcls(const MetadataImage& image)
      : image_(image), text_bytes_(image.acls().text_bytes()) {}

  absl::Status Add(const Acl& acl) {
    RETURN_IF_ERROR(CheckAcl(acl));
    if (image_.acls().Contains(acl) || added_.contains(acl)) return absl::OkStatus();
    RETURN_IF_ERROR(RequireSecurityLevel(image_));
    if (image_.acls().size() + added_.size() >= kAclsMax ||
        text_bytes_ + TextBytesOf(acl) > kAclSetTextBytesMax) {
      return MakeError(Errc::kPolicyViolation,
                       absl::StrCat("A cluster stores at most ", kAclsMax, " ACLs, with ",
                                    kAclSetTextBytesMax >> 20,
                                    " MiB of names. Delete ACLs, or use prefixed ones."));
    }
    added_.insert(acl);
    text_bytes_ += TextBytesOf(acl);
    return absl::OkStatus();
  }

  std::string Command() const {
    return CreateAclsCommand(std::vector<Acl>(added_.begin(), added_.end()));
  }

 private:
  const MetadataImage& image_;
  size_t text_bytes_;
  std::set<Acl> added_;
};

}  // namespace

std::string CreateAclsCommand(const std::vector<Acl>& acls) {
  if (acls.empty()) return std::string();
  metadata::Command command = NewCommand(kSecurityLevel);
  *command.mutable_create_acls() = ToProto(acls);
  return command.SerializeAsString();
}

std::string DeleteAclsCommand(const std::vector<Acl>& acls) {
  if (acls.empty()) return std::string();
  metadata::Command command = NewCommand(kSecurityLevel);
  *command.mutable_delete_acls() = ToProto(acls);
  return command.SerializeAsString();
}

absl::StatusOr<CreateAcls::Reply> CreateAcls::Plan(ControllerTurn& turn) const {
  NewAcls added(*turn.image);
  Reply statuses;
  for (const Acl& acl : acls) statuses.push_back(added.Add(acl));
  RETURN_IF_ERROR(turn.propose(added.Command()));
  return statuses;
}

void CreateAcls::Write(controller::Request& to) const { *to.mutable_create_acls() = ToProto(acls); }

absl::StatusOr<CreateAcls> CreateAcls::Read(const controller::Request& proto) {
  return CreateAcls{FromProto(proto.create_acls())};
}

// A cluster that has an ACL is at kSecurityLevel already.
absl::StatusOr<DeleteAcls::Reply> DeleteAcls::Plan(ControllerTurn& turn) const {
  std::vector<Acl> present;
  for (const Acl& acl : acls) {
    if (CheckAcl(acl).ok() && turn.image->acls().Contains(acl)) present.push_back(acl);
  }
  RETURN_IF_ERROR(turn.propose(DeleteAclsCommand(present)));
  return Reply(acls.size());
}

void DeleteAcls::Write(controller::Request& to) const { *to.mutable_delete_acls() = ToProto(acls); }

absl::StatusOr<DeleteAcls> DeleteAcls::Read(const controller::Request& proto) {
  return DeleteAcls{FromProto(proto.delete_acls())};
}

}  // namespace garam
