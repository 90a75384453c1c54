// A coordinator (of groups or of transactions) that stores its state as records in one partition of
// an internal topic. Its host (broker/partition/coordinators/coordinator_host.h) applies the
// committed records to it on every replica, and activates it on the partition's leader.
//
// Threads: the host's, one call at a time.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/status/status.h"
#include "common/clock.h"
#include "common/types/keyed_record.h"
#include "common/types/transaction.h"

namespace garam {

class HostedCoordinator {
 public:
  virtual ~HostedCoordinator() = default;

  // Applies one committed record, in log order. Returns an error if the record cannot be parsed;
  // the host then skips it.
  virtual absl::Status Apply(const KeyedRecord& record) = 0;
  // For coordinators whose topic transactions write to. ApplyPending applies a transactional
  // record, which takes effect only if the transaction commits. EndTransaction applies the marker.
  virtual absl::Status ApplyPending(const KeyedRecord& record, int64_t /*producer_id*/) {
    return Apply(record);
  }
  virtual void EndTransaction(int64_t /*producer_id*/, TransactionResult /*result*/) {}
  // Discards all state because the log was replaced. The host then applies all records again.
  virtual void Clear() = 0;

  // This replica has become the leader and has applied all committed records. The coordinator may
  // serve requests.
  virtual void Lead() = 0;
  // Instead of Lead, on a read-only replica: the coordinator may serve what needs no stored change.
  // The host acknowledges its appends without storing them.
  virtual void LeadInMemory() {}
  // This replica has stopped being the leader. Fails all waiting requests.
  virtual void Resign() = 0;

  // The host calls Tick when NextDeadline is reached.
  virtual void Tick() = 0;
  virtual std::optional<MonoTime> NextDeadline() const = 0;
  // Called periodically. Removes state whose retention time has passed.
  virtual void Expire() = 0;
};

}  // namespace garam
