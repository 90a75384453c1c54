#include "tests/sim/transaction_door.h"

#include <memory>
#include <vector>

#include "common/record_batch.h"
#include "common/status.h"
#include "coordinator/groups/group_partition.h"
#include "coordinator/metadata/metadata_image.h"

namespace garam::sim {
namespace {

constexpr Duration kAnswerWay = Micros(10);
constexpr Duration kPatience = std::chrono::seconds(3);  // As request.timeout.ms says.
// A batch that the pool looks at first, behind others.
constexpr double kLingers = 0.1;
constexpr double kLingersWhileOpen = 0.02;
constexpr Duration kLingersMost = Millis(800);
constexpr double kRetriedMeanwhile = 0.5;
constexpr double kArrivesLate = 0.25;

const TopicPartition& ConsumedPartition() {
  static const TopicPartition partition{"t0", 0};
  return partition;
}

Workload::Target TargetOf(std::string_view topic, const std::string& name) {
  return {std::string(topic), GroupPartition(name, TransactionDoor::kPartitions)};
}

}  // namespace

Workload::Target TransactionDoor::CoordinatorOf(const std::string& id) {
  return TargetOf(kTransactionsTopic, id);
}

Workload::Target TransactionDoor::GroupCoordinatorOf(const std::string& group) {
  return TargetOf(kOffsetsTopic, group);
}

void TransactionDoor::Coordinate(const std::string& id,
                                 std::function<void(TransactionCoordinator&)> work) {
  const Workload::Target target = CoordinatorOf(id);
  SimNode* node = workload_.BelievedLeader(target);
  if (node == nullptr) return;
  workload_.OnPartition(*node, target, [work = std::move(work)](SimNode&, const auto& partition) {
    partition->WithTransactions(work);
  });
}

// The partition belongs to the transaction when `done` runs, at the partition, and not at once.
void TransactionDoor::Join(SimNode& at, const std::shared_ptr<Partition>& partition,
                           const Writer& writer, int32_t base_sequence, PermitDone done) {
  TransactionPermit permit = partition->EnterTransaction(writer.producer, base_sequence);
  permit.starts_at_zero = writer.adds;
  const auto proceed = [this, &at, &shard = at.core().executor(partition->shard()), partition,
                        producer = writer.producer, base_sequence, permit, done] {
    if (!world_.Chance(permit.open() ? kLingersWhileOpen : kLingers)) return done(permit);
    // A timer of the process, for `done` holds the partition.
    shard.PostAt(at.clock().Mono() + world_.Between(Millis(1), kLingersMost),
                 [this, partition, producer, base_sequence, permit, done] {
                   // A retry of the request has just arrived, and has not heard from the
                   // coordinator yet.
                   if (world_.Chance(kRetriedMeanwhile))
                     partition->EnterTransaction(producer, base_sequence);
                   done(permit);
                 });
  };
  if (permit.open()) return proceed();
  TransactionJoin join{writer.id, writer.producer, {{partition->topic(), partition->index()}}};
  join.verify_only = !writer.adds;
  at.core().JoinTransaction(
      std::move(join), at.clock().Mono() + kPatience, partition->shard(),
      [proceed, done = std::move(done)](const std::vector<absl::Status>& joined) {
        if (!joined[0].ok()) return done(joined[0]);
        proceed();
      });
}

void TransactionDoor::Write(const Writer& writer, const Workload::Target& target,
                            const Bytes& batch, const IdempotentClient::Done& done) {
  SendWrite(writer, target, batch, done);
  if (!world_.Chance(kArrivesLate)) return;
  world_.After(world_.Between(Millis(1), kLingersMost), [this, writer, target, batch] {
    SendWrite(writer, target, batch, [](const IdempotentClient::Answer&) {});
  });
}

void TransactionDoor::SendWrite(const Writer& writer, const Workload::Target& target,
                                const Bytes& batch, const IdempotentClient::Done& done) {
  SimNode* node = workload_.BelievedLeader(target);
  if (node == nullptr) return;
  workload_.OnPartition(
      *node, target, [this, writer, batch, done](SimNode& at, const auto& partition) {
        Join(at, partition, writer, RecordBatchView(batch.data()).base_sequence(),
             [this, &at, partition, batch, done](const absl::StatusOr<TransactionPermit>& joined) {
               if (joined.ok()) return workload_.Append(at, partition, batch, done, *joined);
               world_.After(kAnswerWay, [group = partition->group(), joined, done] {
                 done({group, joined.status()});
               });
             });
      });
}

void TransactionDoor::CommitOffset(const Writer& writer, const std::string& group, Offset offset,
                                   StatusDone done) {
  const auto answer = [this, done = std::move(done)](const absl::Status& status) {
    world_.After(kAnswerWay, [done, status] { done(status); });
  };
  const Workload::Target target = GroupCoordinatorOf(group);
  SimNode* node = workload_.BelievedLeader(target);
  if (node == nullptr) return;
  workload_.OnPartition(
      *node, target, [this, writer, group, offset, answer](SimNode& at, const auto& partition) {
        Join(at, partition, writer, /*base_sequence=*/-1,
             [partition, writer, group, offset,
              answer](const absl::StatusOr<TransactionPermit>& joined) {
               if (!joined.ok()) return answer(joined.status());
               GroupCoordinator::OffsetCommit commit;
               commit.producer = writer.producer;
               commit.permit = *joined;
               commit.offsets.push_back({ConsumedPartition(), {.offset = offset}});
               partition->WithGroups(
                   [&](GroupCoordinator& groups) { groups.CommitOffsets(group, commit, answer); });
             });
      });
}

void TransactionDoor::FetchOffset(const std::string& group, const OffsetDone& done) {
  const Workload::Target target = GroupCoordinatorOf(group);
  SimNode* node = workload_.BelievedLeader(target);
  if (node == nullptr) return;
  workload_.OnPartition(*node, target, [this, group, done](SimNode& at, const auto& partition) {
    partition->ConfirmLeader(
        at.clock().Mono() + kPatience,
        [this, group, done, answers = partition.get()](const absl::Status& leads) {
          AnswerOffset(*answers, group, leads, done);
        });
  });
}

void TransactionDoor::AnswerOffset(Partition& partition, const std::string& group,
                                   const absl::Status& leads, const OffsetDone& done) {
  absl::StatusOr<Offset> committed = Offset(-1);
  if (!leads.ok()) {
    committed = leads;
  } else {
    partition.WithGroups([&](GroupCoordinator& groups) {
      const absl::StatusOr<const GroupStore::Offsets*> offsets = groups.OffsetsOf(group);
      if (!offsets.ok()) {
        committed = offsets.status();
      } else if (groups.HasPending(group, ConsumedPartition())) {
        committed = MakeError(Errc::kCoordinatorLoading, "a transaction commits it");
      } else if (*offsets != nullptr && (*offsets)->contains(ConsumedPartition())) {
        committed = (*offsets)->at(ConsumedPartition()).offset;
      }
    });
  }
  world_.After(kAnswerWay, [committed, done] { done(committed); });
}

}  // namespace garam::sim
