#include "storage/remote/store_identity.h"

#include <fmt/format.h>

#include <string>

#include "storage/remote/object_keys.h"

namespace garam::storage {
namespace {

std::string IdentityKey(uint64_t store_id, NodeId claimant) {
  return fmt::format("{}identity-{}", ClusterPrefix(store_id), claimant.value());
}

}  // namespace

absl::Status PutIdentity(ObjectStore& store, uint64_t store_id, NodeId claimant) {
  BytesBody empty({});
  return store.Put(IdentityKey(store_id, claimant), empty);
}

absl::Status CheckIdentity(ObjectStore& store, uint64_t store_id, NodeId claimant) {
  const std::string key = IdentityKey(store_id, claimant);
  ASSIGN_OR_RETURN(const ObjectPage page, store.List(key, "", 1));
  if (!page.objects.empty() && page.objects.front().key == key) return absl::OkStatus();
  return StoreError(
      fmt::format("{} lacks the object {}, which broker {} has stored; check that all brokers have "
                  "the same object store",
                  store.name(), key, claimant.value()));
}

}  // namespace garam::storage
