// The ACLs of a cluster, indexed by resource and by principal (docs/design/security.md).
//
// Copies are free, and a change leaves the copies alone. RuleOn and AllowsAnyResource do not
// allocate memory.
//
// Threads:   distinct copies may be used on any threads at once.
// Ownership: a pointer to an ACL is valid as long as a copy that has the ACL.
#pragma once

#include <cstddef>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "coordinator/metadata/image/persistent_trie.h"
#include "security/acl.h"

namespace garam {

// The limit of an ACL's resource name, of its principal and of its host.
inline constexpr size_t kAclTextBytesMax = 1024;

// OK if a cluster can store the ACL. Otherwise kInvalidRequest.
absl::Status CheckAcl(const Acl& acl);

// The size of the resource name, the principal and the host together.
size_t TextBytesOf(const Acl& acl);

class AclSet {
 public:
  struct Ruling {
    // A Deny ACL that applies, or else an Allow ACL that applies, or else null.
    const Acl* acl = nullptr;
    // Whether an ACL covers the resource, for any principal, host and operation.
    bool covered = false;
  };

  size_t size() const { return size_; }
  size_t text_bytes() const { return text_bytes_; }

  // For these three, `acl` must pass CheckAcl. Add and Remove return whether the set has changed.
  bool Contains(const Acl& acl) const;
  bool Add(const Acl& acl);
  bool Remove(const Acl& acl);

  Ruling RuleOn(const Access& access) const;
  // Whether an Allow ACL for the operation, or for All, has a pattern that no Deny ACL covers.
  // Ignores the resource name.
  bool AllowsAnyResource(const Access& access) const;

  // Visits a superset of the ACLs that match `filter`, until `visit` returns false. A resource name
  // or a principal in the filter narrows the search. Returns whether it has visited all of them.
  bool ForEachCandidate(const AclFilter& filter, absl::FunctionRef<bool(const Acl&)> visit) const;

 private:
  PersistentTrie<Acl> by_resource_;
  PersistentTrie<Acl> by_principal_;
  size_t size_ = 0;
  size_t text_bytes_ = 0;
};

}  // namespace garam
