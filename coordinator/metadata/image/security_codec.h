// Converts ACLs and SCRAM credentials to and from their protocol buffers.
//
// Threads: any. Pure.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "coordinator/metadata/image/scram_user_image.h"
#include "proto/metadata.pb.h"
#include "security/acl.h"

namespace garam {

metadata::Acl ToProto(const Acl& acl);
// Does not check the ACL; see CheckAcl.
Acl FromProto(const metadata::Acl& acl);
metadata::Acls ToProto(const std::vector<Acl>& acls);
std::vector<Acl> FromProto(const metadata::Acls& acls);

using ScramCredentialList = google::protobuf::RepeatedPtrField<metadata::ScramCredential>;
ScramCredentialList ToProto(const ScramCredentials& credentials);
// kUnsupportedSaslMechanism. Does not check the credentials; see CheckScramUser.
absl::StatusOr<ScramCredentials> FromProto(const ScramCredentialList& credentials);

metadata::SetScramUser ToProto(const std::string& name, const ScramUserImage& user);

}  // namespace garam
