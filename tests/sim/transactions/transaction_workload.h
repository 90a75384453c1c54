// Runs the transactional producers and the read_committed consumers of a simulation. A producer
// that has ended is replaced by a new one with the same transactional id. Sometimes the new one
// starts while the old one is still running.
//
// Threads:   the world's.
// Ownership: the constructor's arguments must outlive it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "tests/sim/checks/oracle.h"
#include "tests/sim/options.h"
#include "tests/sim/records/workload.h"
#include "tests/sim/transactions/committed_reader.h"
#include "tests/sim/transactions/transaction_gateway.h"
#include "tests/sim/transactions/transaction_ledger.h"
#include "tests/sim/transactions/transactional_client.h"
#include "tests/sim/world/world.h"

namespace garam::sim {

class TransactionWorkload {
 public:
  TransactionWorkload(World& world, Oracle& oracle, Workload& workload, const Options& options)
      : world_(world),
        oracle_(oracle),
        workload_(workload),
        options_(options),
        gateway_(world, workload) {}

  void Start();
  // Begins no more transactions. Open ones finish or time out.
  void Stop();
  // The partitions of the internal topics; none before Start.
  const std::vector<Workload::Target>& targets() const { return targets_; }

  // Describes what is still in progress. Returns "" once every transaction has ended and the
  // consumers have read everything.
  std::string Waiting() const;
  // Describes a violation, or returns "". Call it once Waiting is empty.
  std::string Violation() const;

 private:
  // The successive clients of one transactional id.
  struct Slot {
    TransactionalClient::Options options{};
    std::vector<std::unique_ptr<TransactionalClient>> clients{};
  };

  void Replace(size_t slot);
  void KeepReplacing(size_t slot);
  std::string OpenTransactionOf(const std::string& id) const;
  bool HasPendingOffsets(const std::string& id) const;

  World& world_;
  Oracle& oracle_;
  Workload& workload_;
  const Options& options_;
  TransactionGateway gateway_;
  TransactionLedger ledger_;
  std::vector<Workload::Target> targets_;
  std::vector<Slot> slots_;
  std::vector<std::unique_ptr<CommittedReader>> readers_;
  bool stopped_ = false;
};

}  // namespace garam::sim
