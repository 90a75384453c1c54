#include "tests/sim/transactions/transaction_gateway.h"

#include <memory>
#include <vector>

#include "common/records/record_batch.h"
#include "common/status.h"
#include "common/types/group_partition.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam::sim {
namespace {

constexpr Duration kResponseDelay = Micros(10);
constexpr Duration kRequestTimeout = std::chrono::seconds(3);  // request.timeout.ms
// Some batches are delayed before their append, as if they waited for validation on the pool.
constexpr double kDelayChance = 0.1;
constexpr double kDelayChanceWhileOpen = 0.02;
constexpr Duration kDelayMax = Millis(800);
constexpr double kConcurrentRetryChance = 0.5;
constexpr double kLateDuplicateChance = 0.25;

const TopicPartition& ConsumedPartition() {
  static const TopicPartition partition{"t0", 0};
  return partition;
}

Workload::Target TargetOf(std::string_view topic, const std::string& name) {
  return {std::string(topic), GroupPartition(name, TransactionGateway::kPartitions)};
}

}  // namespace

Workload::Target TransactionGateway::CoordinatorOf(const std::string& id) {
  return TargetOf(kTransactionsTopic, id);
}

Workload::Target TransactionGateway::GroupCoordinatorOf(const std::string& group) {
  return TargetOf(kOffsetsTopic, group);
}

void TransactionGateway::Coordinate(const std::string& id,
                                    std::function<void(TransactionCoordinator&)> work) {
  const Workload::Target target = CoordinatorOf(id);
  SimNode* node = workload_.BelievedLeader(target);
  if (node == nullptr) return;
  workload_.OnPartition(*node, target, [work = std::move(work)](SimNode&, const auto& partition) {
    partition->WithTransactions(work);
  });
}

// Adds the partition to the transaction, or verifies it. `done` then runs on the partition's shard,
// sometimes after a delay.
void TransactionGateway::Join(SimNode& at, const std::shared_ptr<Partition>& partition,
                              const Writer& writer, int32_t base_sequence, PermitDone done) {
  TransactionPermit permit = partition->EnterTransaction(writer.producer, base_sequence);
  permit.starts_at_zero = writer.adds_partitions;
  const auto proceed = [this, &at, &shard = at.core().executor(partition->shard()), partition,
                        producer = writer.producer, base_sequence, permit, done] {
    if (!world_.Chance(permit.open() ? kDelayChanceWhileOpen : kDelayChance)) return done(permit);
    // Use the process's timer, because `done` holds the partition and must end with the process.
    shard.PostAt(at.clock().Mono() + world_.Between(Millis(1), kDelayMax),
                 [this, partition, producer, base_sequence, permit, done] {
                   // Simulate a retry that has just arrived and is still waiting for the
                   // coordinator.
                   if (world_.Chance(kConcurrentRetryChance))
                     partition->EnterTransaction(producer, base_sequence);
                   done(permit);
                 });
  };
  if (permit.open()) return proceed();
  TransactionJoin join{writer.id, writer.producer, {{partition->topic(), partition->index()}}};
  join.verify_only = !writer.adds_partitions;
  at.core().JoinTransaction(
      std::move(join), at.clock().Mono() + kRequestTimeout, partition->shard(),
      [proceed, done = std::move(done)](const std::vector<absl::Status>& joined) {
        if (!joined[0].ok()) return done(joined[0]);
        proceed();
      });
}

void TransactionGateway::Write(const Writer& writer, const Workload::Target& target,
                               const Bytes& batch, const IdempotentClient::Done& done) {
  SendWrite(writer, target, batch, done);
  if (!world_.Chance(kLateDuplicateChance)) return;
  world_.After(world_.Between(Millis(1), kDelayMax), [this, writer, target, batch] {
    SendWrite(writer, target, batch, [](const IdempotentClient::Answer&) {});
  });
}

void TransactionGateway::SendWrite(const Writer& writer, const Workload::Target& target,
                                   const Bytes& batch, const IdempotentClient::Done& done) {
  SimNode* node = workload_.BelievedLeader(target);
  if (node == nullptr) return;
  workload_.OnPartition(
      *node, target, [this, writer, batch, done](SimNode& at, const auto& partition) {
        Join(at, partition, writer, RecordBatchView(batch.data()).base_sequence(),
             [this, &at, partition, batch, done](const absl::StatusOr<TransactionPermit>& joined) {
               if (joined.ok()) return workload_.Append(at, partition, batch, done, *joined);
               world_.After(kResponseDelay, [group = partition->group(), joined, done] {
                 done({group, joined.status()});
               });
             });
      });
}

void TransactionGateway::CommitOffset(const Writer& writer, const std::string& group, Offset offset,
                                      StatusDone done) {
  const auto respond = [this, done = std::move(done)](const absl::Status& status) {
    world_.After(kResponseDelay, [done, status] { done(status); });
  };
  const Workload::Target target = GroupCoordinatorOf(group);
  SimNode* node = workload_.BelievedLeader(target);
  if (node == nullptr) return;
  workload_.OnPartition(
      *node, target, [this, writer, group, offset, respond](SimNode& at, const auto& partition) {
        Join(at, partition, writer, /*base_sequence=*/-1,
             [partition, writer, group, offset,
              respond](const absl::StatusOr<TransactionPermit>& joined) {
               if (!joined.ok()) return respond(joined.status());
               GroupCoordinator::OffsetCommit commit;
               commit.producer = writer.producer;
               commit.permit = *joined;
               commit.offsets.push_back({ConsumedPartition(), {.offset = offset}});
               partition->WithGroups(
                   [&](GroupCoordinator& groups) { groups.CommitOffsets(group, commit, respond); });
             });
      });
}

void TransactionGateway::FetchOffset(const std::string& group, const OffsetDone& done) {
  const Workload::Target target = GroupCoordinatorOf(group);
  SimNode* node = workload_.BelievedLeader(target);
  if (node == nullptr) return;
  workload_.OnPartition(*node, target, [this, group, done](SimNode& at, const auto& partition) {
    partition->ConfirmLeader(
        at.clock().Mono() + kRequestTimeout,
        [this, group, done, coordinator = partition.get()](const absl::Status& leadership) {
          RespondWithOffset(*coordinator, group, leadership, done);
        });
  });
}

void TransactionGateway::RespondWithOffset(Partition& partition, const std::string& group,
                                           const absl::Status& leadership, const OffsetDone& done) {
  absl::StatusOr<Offset> committed = Offset(-1);
  if (!leadership.ok()) {
    committed = leadership;
  } else {
    partition.WithGroups([&](GroupCoordinator& groups) {
      const absl::StatusOr<const GroupStore::Offsets*> offsets = groups.OffsetsOf(group);
      if (!offsets.ok()) {
        committed = offsets.status();
      } else if (const absl::Status known = groups.CheckStableOffsetsKnown(group); !known.ok()) {
        committed = known;
      } else if (groups.HasPending(group, ConsumedPartition())) {
        committed =
            MakeError(Errc::kCoordinatorLoading, "an open transaction has a pending offset");
      } else if (*offsets != nullptr && (*offsets)->contains(ConsumedPartition())) {
        committed = (*offsets)->at(ConsumedPartition()).offset;
      }
    });
  }
  world_.After(kResponseDelay, [committed, done] { done(committed); });
}

}  // namespace garam::sim
