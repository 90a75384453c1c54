// The operations that apply to each resource type, and those that producers and consumers need.
//
// Threads: any. Pure.
#pragma once

#include <vector>

#include "security/acl.h"

namespace garam::admin {

// The result does not include kAll, which applies to every type.
std::vector<AclOperation> ApplicableOperations(AclResourceType type);
bool IsApplicable(AclOperation operation, AclResourceType type);

// The operations of the options --producer and --consumer of kafka-acls. The result is empty if
// such a client does not use the resource type.
std::vector<AclOperation> ProducerOperations(AclResourceType type);
std::vector<AclOperation> ConsumerOperations(AclResourceType type);

// The filter with all the values of `acl`.
AclFilter FilterOfAcl(const Acl& acl);

}  // namespace garam::admin
