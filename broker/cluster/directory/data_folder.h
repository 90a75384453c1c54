// The broker's data folder: locked for this process, with the identity of the node whose it is.
//
// Threads: any one; blocks. Errors: one clear line each; kInvalidConfig when the folder cannot be
// used as configured, kStorage when the disk fails.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/ids.h"
#include "common/random.h"
#include "coordinator/metadata/formation/node_identity_file.h"
#include "storage/files/file_system.h"

namespace garam {

// Returns the directory of log.dirs that has the data of `node`, or else the first formatted one,
// or else the first. Fails if several have its data, or if an unreadable one may. Changes nothing.
absl::StatusOr<std::string> FindDataDirectory(storage::FileSystem& files,
                                              const std::vector<std::string>& directories,
                                              NodeId node);

class DataFolder {
 public:
  // Makes the folder when it is missing, locks it, and reads its identity or makes one, durably.
  static absl::StatusOr<std::unique_ptr<DataFolder>> Open(storage::FileSystem& files,
                                                          std::string path, NodeId node,
                                                          Random& random);

  const std::string& path() const { return path_; }
  // RocksDB's folder.
  std::string kv_path() const { return path_ + "/kv"; }
  const StoredIdentity& identity() const { return identity_; }
  // The cluster that kafka-storage format wrote down; empty: any. It restricts the clusters that
  // the node may form or join, and not the one that it belongs to.
  const std::string& wanted_cluster() const { return wanted_cluster_; }
  // Whether the identity was made by Open.
  bool fresh() const { return fresh_; }

  // Stores the proposal of the founders, durably. Blocks.
  absl::Status StoreProposal(const FormationProposal& proposal);
  // This node has forgotten what it promised: it is another one from now on, durably. Blocks.
  absl::Status TakeNewIncarnation(Random& random);
  // Records durably that the cluster has fenced this incarnation. The next Open moves the broker's
  // files to the returned directory and makes a new identity. Blocks.
  absl::StatusOr<std::string> MarkFenced();
  // The same, and the new identity belongs to the cluster of `proposal`.
  absl::Status MarkToJoin(const FormationProposal& proposal);

 private:
  DataFolder(storage::FileSystem& files, std::string path)
      : files_(files), path_(std::move(path)) {}

  absl::Status MakeParents();
  absl::Status LoadIdentity(NodeId node, Random& random);
  absl::Status MakeIdentity(NodeId node, Random& random);
  absl::Status LoadWantedCluster();
  absl::Status SaveIdentity();

  storage::FileSystem& files_;
  const std::string path_;
  std::unique_ptr<storage::FileLock> lock_;
  StoredIdentity identity_;
  std::string wanted_cluster_;
  bool fresh_ = false;
};

}  // namespace garam
