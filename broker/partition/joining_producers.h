// Producers that are about to write their first records of a transaction to a partition: a request
// asks the transaction's coordinator whether they may. A marker that comes meanwhile ends the
// transaction here too. What the coordinator said before it means nothing any more, and records
// that came behind it would stay open for ever, or become part of the next transaction (KIP-890).
//
// So each request gets a ticket before it asks. A marker cancels the ticket, and no later request
// gets the same one. Only a leader keeps tickets: a producer that is forgotten asks again.
//
// Threads: the partition's shard. Memory: some 30 bytes a producer, at most 2 * `kept` of them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "broker/partition/producer_state.h"
#include "broker/partition/recent_producers.h"
#include "common/transaction.h"

namespace garam {

class JoiningProducers {
 public:
  // The last `kept` of them are remembered.
  explicit JoiningProducers(size_t kept = 5'000) : tickets_(kept) {}

  // The ticket, above 0, of a request that asks the coordinator from now on. Requests between the
  // same two markers share it.
  uint64_t Begin(const ProducerIdentity& producer) {
    const std::optional<uint64_t> shared = TicketOf(producer);
    const uint64_t ticket = shared ? *shared : ++last_ticket_;
    tickets_.Put(producer, ticket);
    return ticket;
  }
  // The one ticket of the producer that is valid.
  std::optional<uint64_t> TicketOf(const ProducerIdentity& producer) const {
    return tickets_.Find(producer);
  }
  // A marker that raises the epoch ends the transaction of the epoch before. The partition refuses
  // still older epochs whatever their tickets.
  void OnMarker(const ProducerBatch& marker) {
    tickets_.Erase({marker.producer_id, static_cast<int16_t>(marker.epoch - 1)});
    if (!marker.raises_epoch) tickets_.Erase({marker.producer_id, marker.epoch});
  }
  void Clear() { tickets_.Clear(); }

 private:
  RecentProducers<uint64_t> tickets_;
  uint64_t last_ticket_ = 0;
};

}  // namespace garam
