#include "tests/sim/records/read_only_clients.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/records/record_batch.h"
#include "common/status.h"
#include "coordinator/groups/group_coordinator.h"
#include "coordinator/metadata/image/metadata_image.h"
#include "tests/unit/broker/batch_builder.h"

namespace garam::sim {
namespace {

constexpr Duration kVisitInterval = Millis(100);
constexpr Duration kVisitorTimeout = Millis(2000);
constexpr int64_t kBeyondEndMax = 20;  // Offsets.
constexpr double kWriteChance = 0.2;
constexpr char kVisitorPrefix[] = "visitor";

}  // namespace

void ReadOnlyClients::Start() {
  if (stopped_) return;
  world_.After(kVisitInterval, [this] { Start(); });
  for (const auto& node : nodes_) {
    if (!node->running()) continue;
    node->ForEachReplica([&](const Replica& replica) {
      if (replica.group() == kMetadataGroup) return;
      const auto& found = dynamic_cast<const DataPartition&>(replica.events());
      if (found.topic() == kOffsetsTopic) RecordMissedCommits(replica.group());
      if (!found.read_only()) return;
      CheckHasMissedCommits(*node, replica);
      workload_.OnPartition(*node, {found.topic(), found.index()},
                            [this](SimNode& at, const std::shared_ptr<Partition>& partition) {
                              Visit(at, dynamic_cast<DataPartition&>(*partition));
                            });
    });
  }
}

void ReadOnlyClients::RecordMissedCommits(RaftGroupId group) {
  for (const auto& node : nodes_) {
    if (node->down()) missed_[{node->id(), group}] = oracle_.frontier(group);
  }
}

void ReadOnlyClients::CheckHasMissedCommits(const SimNode& node, const Replica& replica) {
  const auto missed = missed_.find({node.id(), replica.group()});
  if (missed == missed_.end() || replica.core().commit_index() >= missed->second) return;
  if (oracle_.recoveries() > 0 || oracle_.may_lose(replica.group())) return;
  world_.Fail(absl::StrCat("node ", node.id().value(), " serves the offsets of group ",
                           replica.group().value(), " without entry ", missed->second.value(),
                           ", which was committed before the node started"));
}

void ReadOnlyClients::Visit(SimNode& node, DataPartition& partition) {
  if (!partition.read_only() || partition.replica().leads()) return;
  if (oracle_.IsDeleted(partition.group())) return;
  if (!IsInternalTopic(partition.topic())) Read(partition);
  if (!world_.Chance(kWriteChance)) return;
  partition.topic() == kOffsetsTopic ? Join(node, partition) : Produce(node, partition);
}

void ReadOnlyClients::Read(DataPartition& partition) {
  const Offset start = partition.start_offset();
  const Offset end = std::max(start, partition.high_watermark());
  const auto choices = static_cast<uint64_t>(end.value() - start.value() + kBeyondEndMax);
  ReadSpec spec;
  spec.from = start + static_cast<int64_t>(world_.Below(choices));
  spec.isolation = world_.Chance(0.5) ? Isolation::kReadCommitted : Isolation::kReadUncommitted;
  spec.bytes_max = 2000;
  partition.Read(spec, [this, source = SourceOf(partition), from = spec.from, end,
                        isolation = spec.isolation](absl::StatusOr<ReadResult> result) {
    if (from >= end) {
      if (result.ok() && result->batches.empty() && !result->diverging) return;
      return world_.Fail(absl::StrCat("group ", source.group.value(), ": a consumer at offset ",
                                      from.value(),
                                      " cannot wait at a read-only replica that ends at ",
                                      end.value(), ": ", result.status().ToString()));
    }
    if (!result.ok()) return;  // The disk has failed, or the log start offset has moved.
    world_.After(Micros(10), [this, source, isolation, read = *std::move(result)] {
      if (isolation == Isolation::kReadCommitted) oracle_.OnReadCommitted(source, read);
      for (const Bytes& batch : read.batches) {
        ++reads_;
        oracle_.OnRead(source, RecordBatchView(batch.data()).base_offset(), ValueIn(batch.view()),
                       read.high_watermark);
      }
    });
  });
}

void ReadOnlyClients::Produce(SimNode& node, DataPartition& partition) {
  BatchBuilder builder;
  builder.records = {TestRecord{absl::StrCat("value=", workload_.NextValue(), "#")}};
  const Acks acks = world_.Chance(0.5) ? Acks::kAll : Acks::kLeader;
  partition.Produce(builder.Build(), acks, node.clock().Mono() + kVisitorTimeout,
                    [this, group = partition.group()](const auto& result) {
                      if (!result.ok()) return;
                      world_.Fail(absl::StrCat("group ", group.value(),
                                               ": a read-only replica acknowledges a record"));
                    });
}

// Each member has a group of its own, so that its join waits for no other member.
void ReadOnlyClients::Join(SimNode& node, DataPartition& partition) {
  const std::string group = absl::StrCat(kVisitorPrefix, ++groups_);
  const Workload::Target target{partition.topic(), partition.index()};
  GroupCoordinator::OffsetCommit commit;
  commit.offsets.push_back({{"t0", 0}, {.offset = Offset(1)}});
  JoinRequest join;
  join.client_id = group;
  join.session_timeout = join.rebalance_timeout = kVisitorTimeout;
  join.protocol_type = "consumer";
  join.protocols.push_back({"range", {}});
  join.needs_known_id = false;
  partition.WithGroups([&](GroupCoordinator& groups) {
    groups.CommitOffsets(group, commit, [this, group](const absl::Status& status) {
      if (status.ok()) world_.Fail(group + ": a read-only replica acknowledges an offset commit");
    });
    groups.Join(group, join, [this, &node, target, group](const JoinAnswer& joined) {
      if (joined.status.ok()) Sync(node, target, group, joined);
    });
  });
}

void ReadOnlyClients::Sync(SimNode& node, const Workload::Target& target, const std::string& group,
                           const JoinAnswer& joined) {
  SyncRequest sync;
  sync.member.id = joined.member_id;
  sync.generation = joined.generation;
  sync.assignments.emplace(joined.member_id, Bytes::Copy(group));
  const auto check = [this, group](const SyncAnswer& synced) {
    if (!synced.status.ok() || synced.assignment.view() == group) return;
    world_.Fail(group + ": a read-only replica returns another assignment than it was given");
  };
  workload_.OnPartition(
      node, target, [group, sync, check](SimNode&, const std::shared_ptr<Partition>& partition) {
        partition->WithGroups([&](GroupCoordinator& groups) { groups.Sync(group, sync, check); });
      });
}

void ReadOnlyClients::CheckNothingStored() {
  const auto check = [this](GroupCoordinator& groups) {
    for (const auto& [name, stored] : groups.store().groups()) {
      if (!name.starts_with(kVisitorPrefix)) continue;
      world_.Fail(name + " was joined at a read-only replica, but is stored");
    }
  };
  for (const auto& node : nodes_) {
    if (groups_ == 0 || !node->running()) continue;
    const auto topic = node->core().image()->FindTopic(kOffsetsTopic);
    for (size_t i = 0; topic != nullptr && i < topic->partitions.size(); ++i) {
      const auto partition = node->core().Find(kOffsetsTopic, static_cast<int32_t>(i));
      if (partition.ok()) (*partition)->WithGroups(check);
    }
  }
}

}  // namespace garam::sim
