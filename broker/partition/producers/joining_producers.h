// Tracks the producers that are about to open a transaction in a partition, while their requests
// are being verified with the transaction coordinator. A marker that arrives during the
// verification ends the transaction and makes the result stale. Records appended after that marker
// would either stay open forever or become part of the producer's next transaction (KIP-890).
//
// Each request therefore takes a ticket before the verification, and its records are accepted only
// while that ticket is valid. A marker cancels the ticket, and a cancelled ticket is never issued
// again. Only the leader keeps tickets. Losing one is safe: the request fails with a retriable
// error, and the retry is verified again.
//
// Threads: the partition's shard.
// Memory:  about 30 bytes per producer, for at most 2 * `kept` producers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "broker/partition/producers/producer_state.h"
#include "broker/partition/producers/recent_producers.h"
#include "common/types/transaction.h"

namespace garam {

class JoiningProducers {
 public:
  // Remembers at least the last `kept` producers.
  explicit JoiningProducers(size_t kept = 5'000) : tickets_(kept) {}

  // Returns the ticket, which is never 0, for a request that is about to be verified. The
  // producer's requests between the same two markers share a ticket.
  uint64_t Begin(const ProducerIdentity& producer) {
    const std::optional<uint64_t> shared = TicketOf(producer);
    const uint64_t ticket = shared ? *shared : ++last_ticket_;
    tickets_.Put(producer, ticket);
    return ticket;
  }
  // Returns the producer's only valid ticket, if it has one.
  std::optional<uint64_t> TicketOf(const ProducerIdentity& producer) const {
    return tickets_.Find(producer);
  }
  // A marker that raises the epoch ends the transaction of the previous epoch. The partition
  // rejects even older epochs regardless of their tickets.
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
