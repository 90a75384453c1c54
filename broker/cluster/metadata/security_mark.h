// A row in the key-value store that names a committed entry of the metadata log. A broker syncs it
// before it applies a change of the ACLs or the SCRAM users, and it covers that change. After a
// restart the broker then knows how much of its log to apply before it may serve clients
// (docs/design/security.md#loading-at-startup).
//
// Threads: any; a function that takes a KvStore blocks.
#pragma once

#include <compare>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/ids.h"
#include "storage/kv/kv_store.h"

namespace garam {

// The term comes first in comparisons, because a recovery can replace the entry at an index.
struct SecurityMark {
  Term term{};
  LogIndex index{};
  friend auto operator<=>(const SecurityMark&, const SecurityMark&) = default;
};

// The mark is on stable storage on return.
absl::Status SaveSecurityMark(storage::KvStore& kv, const SecurityMark& mark);

// Returns the lowest mark if none is stored.
absl::StatusOr<SecurityMark> LoadSecurityMark(storage::KvStore& kv);

}  // namespace garam
