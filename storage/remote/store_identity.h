// The empty object by which brokers recognize their cluster's store
// (docs/design/tiered-storage.md#the-identity-object). Its name has the ID of the broker that has
// stored it, the claimant.
//
// Threads: any. The calls block.
// Errors:  those of ObjectStore.
#pragma once

#include <cstdint>

#include "common/ids.h"
#include "storage/remote/object_store.h"

namespace garam::storage {

absl::Status PutIdentity(ObjectStore& store, uint64_t store_id, NodeId claimant);
// StoreError if the store lacks the object.
absl::Status CheckIdentity(ObjectStore& store, uint64_t store_id, NodeId claimant);

}  // namespace garam::storage
