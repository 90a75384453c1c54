#include "broker/share/share_shard.h"

#include <optional>
#include <utility>

#include "common/status.h"

namespace garam {
namespace {

absl::Status BrokerIsStopping() { return MakeError(Errc::kNotLeader, "the broker is stopping"); }

}  // namespace

SharePartition* ShareShard::Find(const std::string& group, const Partition& partition) const {
  const auto found = partitions_.find({group, partition.topic_id(), partition.index()});
  return found == partitions_.end() ? nullptr : found->second.get();
}

absl::StatusOr<SharePartition*> ShareShard::Open(const std::string& group,
                                                 const std::shared_ptr<Partition>& partition) {
  if (SharePartition* const open = Find(group, *partition)) return open;
  if (stopped_) return BrokerIsStopping();
  if (!resources_.may_open()) {
    return MakeError(Errc::kThrottled,
                     "the broker has no memory for another share partition; raise "
                     "garam.memory.budget.bytes");
  }
  const SharePartitionKey key{group, partition->topic_id(), partition->index()};
  const size_t shard = partition->shard();
  const auto on_closed = [this, key, shard](std::optional<ShareStateWrite> unstored) {
    if (unstored) final_writes_.Start(*std::move(unstored));
    resources_.env.executors[shard]->Post(
        [destroyed_later = std::move(partitions_.extract(key).mapped())] {});
  };
  SharePartition* const opened = (partitions_[key] = std::make_unique<SharePartition>(
                                      ShareContext{resources_, key, partition, shard}, on_closed))
                                     .get();
  opened->Start();
  return opened;
}

void ShareShard::Stop() {
  stopped_ = true;
  final_writes_.Stop();
  while (!partitions_.empty()) partitions_.begin()->second->Close(BrokerIsStopping());
}

}  // namespace garam
