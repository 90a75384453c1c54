// How transactional clients get to the brokers, as the handlers of the Kafka protocol do it: a
// write first has its partition belong to the transaction, and is appended some time after that.
// Some writes arrive a second time, late, as on a connection that the client has given up.
//
// Threads: the world's one. Ownership: what it is given outlives it.
// Errors:  nothing at all comes of a request that is lost, or whose answer is; else Errc in Status.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "broker/partition/partition.h"
#include "common/transaction_join.h"
#include "coordinator/groups/group_coordinator.h"
#include "coordinator/transactions/transaction_coordinator.h"
#include "tests/sim/idempotent_client.h"
#include "tests/sim/node.h"
#include "tests/sim/workload.h"
#include "tests/sim/world.h"

namespace garam::sim {

class TransactionDoor {
 public:
  // Of each internal topic.
  static constexpr int kPartitions = 2;

  // Who writes, and whether its writes add their partitions themselves (KIP-890).
  struct Writer {
    std::string id{};
    ProducerIdentity producer{};
    bool adds = false;
  };

  TransactionDoor(World& world, Workload& workload) : world_(world), workload_(workload) {}

  // The partition that coordinates the id, or the group.
  static Workload::Target CoordinatorOf(const std::string& id);
  static Workload::Target GroupCoordinatorOf(const std::string& group);

  // `work` runs where the id is believed to be coordinated.
  void Coordinate(const std::string& id, std::function<void(TransactionCoordinator&)> work);
  void Write(const Writer& writer, const Workload::Target& target, const Bytes& batch,
             const IdempotentClient::Done& done);
  using StatusDone = std::function<void(absl::Status)>;
  void CommitOffset(const Writer& writer, const std::string& group, Offset offset, StatusDone done);
  // What the group has committed; -1: nothing yet. kCoordinatorLoading while a transaction that is
  // open commits something (KIP-447).
  using OffsetDone = std::function<void(absl::StatusOr<Offset>)>;
  void FetchOffset(const std::string& group, const OffsetDone& done);

 private:
  using PermitDone = std::function<void(const absl::StatusOr<TransactionPermit>&)>;

  void SendWrite(const Writer& writer, const Workload::Target& target, const Bytes& batch,
                 const IdempotentClient::Done& done);
  void AnswerOffset(Partition& partition, const std::string& group, const absl::Status& leads,
                    const OffsetDone& done);
  void Join(SimNode& at, const std::shared_ptr<Partition>& partition, const Writer& writer,
            int32_t base_sequence, PermitDone done);

  World& world_;
  Workload& workload_;
};

}  // namespace garam::sim
