// The share partitions of one shard.
//
// Threads:   the shard's.
// Ownership: ShareService. A pointer to a share partition is valid until the current task ends.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "broker/share/final_writes.h"
#include "broker/share/share_partition.h"

namespace garam {

class ShareShard {
 public:
  ShareShard(ShareResources& resources, size_t shard)
      : resources_(resources), final_writes_(resources, shard) {}

  // Null unless the share partition is open.
  SharePartition* Find(const std::string& group, const Partition& partition) const;
  // Opens the share partition if necessary. kThrottled, kNotLeader.
  absl::StatusOr<SharePartition*> Open(const std::string& group,
                                       const std::shared_ptr<Partition>& partition);
  void Stop();

 private:
  ShareResources& resources_;
  std::map<SharePartitionKey, std::unique_ptr<SharePartition>> partitions_;
  FinalWrites final_writes_;
  bool stopped_ = false;
};

}  // namespace garam
