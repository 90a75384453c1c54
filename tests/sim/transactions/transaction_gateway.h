// Stands in for the Kafka request handlers of transactional clients. A write first adds its
// partition to the transaction, or verifies that it was added, and is appended some time later.
// Some writes arrive a second time, late, as they can on a connection that the client has
// abandoned.
//
// Threads:   the world's.
// Ownership: the constructor's arguments must outlive it.
// Errors:    an Errc in the Status. If a request or its response is lost, no callback runs.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "broker/partition/partition.h"
#include "common/types/transaction_join.h"
#include "coordinator/groups/group_coordinator.h"
#include "coordinator/transactions/transaction_coordinator.h"
#include "tests/sim/records/idempotent_client.h"
#include "tests/sim/records/workload.h"
#include "tests/sim/world/node.h"
#include "tests/sim/world/world.h"

namespace garam::sim {

class TransactionGateway {
 public:
  // The number of partitions of each internal topic.
  static constexpr int kPartitions = 2;

  // A transactional producer. With `adds_partitions`, its writes add their partitions (KIP-890).
  struct Writer {
    std::string id{};
    ProducerIdentity producer{};
    bool adds_partitions = false;
  };

  TransactionGateway(World& world, Workload& workload) : world_(world), workload_(workload) {}

  // The internal partition that coordinates a transactional id, or a group.
  static Workload::Target CoordinatorOf(const std::string& id);
  static Workload::Target GroupCoordinatorOf(const std::string& group);

  // Runs `work` on the broker that the client believes to be the coordinator of `id`.
  void Coordinate(const std::string& id, std::function<void(TransactionCoordinator&)> work);
  void Write(const Writer& writer, const Workload::Target& target, const Bytes& batch,
             const IdempotentClient::Done& done);
  using StatusDone = std::function<void(absl::Status)>;
  void CommitOffset(const Writer& writer, const std::string& group, Offset offset, StatusDone done);
  // Returns the group's committed offset, or -1 if it has none. Fails with kCoordinatorLoading
  // while an open transaction has a pending offset (KIP-447).
  using OffsetDone = std::function<void(absl::StatusOr<Offset>)>;
  void FetchOffset(const std::string& group, const OffsetDone& done);

 private:
  using PermitDone = std::function<void(const absl::StatusOr<TransactionPermit>&)>;

  void SendWrite(const Writer& writer, const Workload::Target& target, const Bytes& batch,
                 const IdempotentClient::Done& done);
  void RespondWithOffset(Partition& partition, const std::string& group,
                         const absl::Status& leadership, const OffsetDone& done);
  void Join(SimNode& at, const std::shared_ptr<Partition>& partition, const Writer& writer,
            int32_t base_sequence, PermitDone done);

  World& world_;
  Workload& workload_;
};

}  // namespace garam::sim
