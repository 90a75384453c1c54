#include "coordinator/metadata/image/authorizer.h"

#include <initializer_list>

#include "coordinator/metadata/image/metadata_image.h"

namespace garam {
namespace {

constexpr int32_t OperationBits(std::initializer_list<AclOperation> operations) {
  int32_t bits = 0;
  for (const AclOperation operation : operations) bits |= 1 << static_cast<int>(operation);
  return bits;
}

int32_t OperationsOfType(AclResourceType type) {
  using Op = AclOperation;
  switch (type) {
    case AclResourceType::kTopic:
      return OperationBits({Op::kRead, Op::kWrite, Op::kCreate, Op::kDelete, Op::kAlter,
                            Op::kDescribe, Op::kDescribeConfigs, Op::kAlterConfigs});
    case AclResourceType::kGroup:
      return OperationBits(
          {Op::kRead, Op::kDelete, Op::kDescribe, Op::kDescribeConfigs, Op::kAlterConfigs});
    case AclResourceType::kCluster:
      return OperationBits({Op::kCreate, Op::kAlter, Op::kDescribe, Op::kClusterAction,
                            Op::kDescribeConfigs, Op::kAlterConfigs, Op::kIdempotentWrite});
    case AclResourceType::kTransactionalId:
      return OperationBits({Op::kWrite, Op::kDescribe, Op::kTwoPhaseCommit});
    case AclResourceType::kDelegationToken:
      return OperationBits({Op::kDescribe});
    case AclResourceType::kUser:
      return OperationBits({Op::kCreateTokens, Op::kDescribeTokens});
    case AclResourceType::kUnknown:
    case AclResourceType::kAny:
      break;
  }
  return 0;
}

}  // namespace

AccessDecision Authorize(const AuthorizerSettings& settings, const MetadataImage& image,
                         const Access& access) {
  using Reason = AccessDecision::Reason;
  if (!settings.enabled) return {.allowed = true, .reason = Reason::kNoAuthorizer};
  if (settings.super_users.contains(access.user)) {
    return {.allowed = true, .reason = Reason::kSuperUser};
  }
  const AclSet::Ruling ruling = image.acls().RuleOn(access);
  if (ruling.acl != nullptr) {
    return {.allowed = ruling.acl->permission == AclPermission::kAllow,
            .reason = Reason::kAcl,
            .acl = ruling.acl};
  }
  if (settings.allow_if_no_acl && !ruling.covered) {
    return {.allowed = true, .reason = Reason::kNoAclAtAll};
  }
  return {.allowed = false, .reason = Reason::kNoMatchingAcl};
}

bool AuthorizeOnAny(const AuthorizerSettings& settings, const MetadataImage& image,
                    const Access& access) {
  // Only wildcard ACLs cover the empty name, so it represents the resources that no ACL names.
  Access unnamed = access;
  unnamed.resource_name = {};
  return Authorize(settings, image, unnamed).allowed || image.acls().AllowsAnyResource(access);
}

int32_t AuthorizedOperations(const AuthorizerSettings& settings, const MetadataImage& image,
                             const Access& access) {
  int32_t bits = OperationsOfType(access.resource_type);
  Access each = access;
  for (int number = 0; (bits >> number) != 0; ++number) {
    const int32_t bit = 1 << number;
    each.operation = static_cast<AclOperation>(number);
    if ((bits & bit) != 0 && !Authorize(settings, image, each).allowed) bits &= ~bit;
  }
  return bits;
}

}  // namespace garam
