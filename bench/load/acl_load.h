// The ACLs of bench/acls.
//
// Threads: any. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "security/acl.h"

namespace garam::experiment {

// Returns `count` different ACLs. The first allows the anonymous user everything on `topic`. The
// others are for other users, in equal parts on `topic` itself, on prefixes of its name, on other
// topics and on other prefixes. Every tenth is a Deny ACL.
std::vector<Acl> BenchmarkAcls(const std::string& topic, size_t count);

}  // namespace garam::experiment
