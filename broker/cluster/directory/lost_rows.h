// Tells whether the key-value store still is the one that this data folder's node has written to,
// and what becomes of a node whose rows are lost. Votes and terms are among them, so the node must
// not vote as before: it takes a new incarnation, and the others let it in as a new member. Its
// logs are read anew from their segments (docs/design/disks.md#lost-rows).
//
// The only member of a cluster has promised nothing to anybody: it stays who it is.
//
// Threads: any one, before the broker starts; blocks.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "broker/cluster/directory/data_folder.h"
#include "common/random.h"
#include "storage/files/file_system.h"
#include "storage/kv/kv_store.h"

namespace garam {

// Opens the store of the folder. One that is damaged may lack any row, and none of it can be relied
// on: it is kept aside, and a new one begins, for CheckForLostRows to find.
using OpenStore =
    std::function<absl::StatusOr<std::unique_ptr<storage::KvStore>>(const std::string& dir)>;
absl::StatusOr<std::unique_ptr<storage::KvStore>> OpenRows(storage::FileSystem& files,
                                                           const DataFolder& folder,
                                                           const OpenStore& open);

// kStorage when the disk fails, or when the node is the cluster's only voter but has learners: the
// cluster's metadata cannot be led by anybody else.
absl::Status CheckForLostRows(storage::FileSystem& files, storage::KvStore& kv, DataFolder& folder,
                              Random& random);

}  // namespace garam
