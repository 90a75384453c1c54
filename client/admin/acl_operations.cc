#include "client/admin/acl_operations.h"

#include <algorithm>

namespace garam::admin {

std::vector<AclOperation> ApplicableOperations(AclResourceType type) {
  using Op = AclOperation;
  switch (type) {
    case AclResourceType::kTopic:
      return {Op::kRead,  Op::kWrite,    Op::kCreate,          Op::kDelete,
              Op::kAlter, Op::kDescribe, Op::kDescribeConfigs, Op::kAlterConfigs};
    case AclResourceType::kGroup:
      return {Op::kRead, Op::kDelete, Op::kDescribe, Op::kDescribeConfigs, Op::kAlterConfigs};
    case AclResourceType::kCluster:
      return {Op::kCreate,          Op::kAlter,        Op::kDescribe,       Op::kClusterAction,
              Op::kDescribeConfigs, Op::kAlterConfigs, Op::kIdempotentWrite};
    case AclResourceType::kTransactionalId:
      return {Op::kWrite, Op::kDescribe, Op::kTwoPhaseCommit};
    case AclResourceType::kDelegationToken:
      return {Op::kDescribe};
    case AclResourceType::kUser:
      return {Op::kCreateTokens, Op::kDescribeTokens};
    case AclResourceType::kUnknown:
    case AclResourceType::kAny:
      break;
  }
  return {};
}

bool IsApplicable(AclOperation operation, AclResourceType type) {
  return operation == AclOperation::kAll ||
         std::ranges::contains(ApplicableOperations(type), operation);
}

std::vector<AclOperation> ProducerOperations(AclResourceType type) {
  using Op = AclOperation;
  if (type == AclResourceType::kTopic) return {Op::kWrite, Op::kCreate, Op::kDescribe};
  if (type == AclResourceType::kTransactionalId) return {Op::kWrite, Op::kDescribe};
  return {};
}

std::vector<AclOperation> ConsumerOperations(AclResourceType type) {
  using Op = AclOperation;
  if (type == AclResourceType::kTopic) return {Op::kRead, Op::kDescribe};
  if (type == AclResourceType::kGroup) return {Op::kRead};
  return {};
}

AclFilter FilterOfAcl(const Acl& acl) {
  return {acl.resource_type, acl.pattern_type, acl.resource_name, acl.principal,
          acl.host,          acl.operation,    acl.permission};
}

}  // namespace garam::admin
