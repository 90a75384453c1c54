// The transactional clients of a simulated cluster and those who read what they have committed. A
// client that is gone is replaced by another one with its id; sometimes that comes while the old
// one still goes on.
//
// Threads: the world's one. Ownership: what it is given outlives it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "tests/sim/committed_reader.h"
#include "tests/sim/options.h"
#include "tests/sim/oracle.h"
#include "tests/sim/transaction_door.h"
#include "tests/sim/transaction_ledger.h"
#include "tests/sim/transactional_client.h"
#include "tests/sim/workload.h"
#include "tests/sim/world.h"

namespace garam::sim {

class TransactionWorkload {
 public:
  TransactionWorkload(World& world, Oracle& oracle, Workload& workload, const Options& options)
      : world_(world),
        oracle_(oracle),
        workload_(workload),
        options_(options),
        door_(world, workload) {}

  void Start();
  // No transaction begins any more; those that are open end by themselves.
  void Stop();
  // The partitions of the internal topics; none before Start.
  const std::vector<Workload::Target>& targets() const { return targets_; }

  // What is still under way, for a person; empty: every transaction has ended, and everything is
  // readable.
  std::string Waiting() const;
  // Empty, or what is wrong then.
  std::string Wrong() const;

 private:
  // Those who have had one transactional id.
  struct Line {
    TransactionalClient::Options options{};
    std::vector<std::unique_ptr<TransactionalClient>> clients{};
  };

  void Replace(size_t line);
  void KeepReplacing(size_t line);
  std::string OpenAt(const std::string& id) const;
  bool HasPendingOffsets(const std::string& id) const;

  World& world_;
  Oracle& oracle_;
  Workload& workload_;
  const Options& options_;
  TransactionDoor door_;
  TransactionLedger ledger_;
  std::vector<Workload::Target> targets_;
  std::vector<Line> lines_;
  std::vector<std::unique_ptr<CommittedReader>> readers_;
  bool stopped_ = false;
};

}  // namespace garam::sim
