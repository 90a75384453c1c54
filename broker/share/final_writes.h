// Stores the last states of share partitions that have closed with unstored releases or withdrawn
// expiries, so that the next leader delays the right records. A write is repeated until it succeeds
// or is fenced. Its memory counts as that of a share partition.
//
// Threads:   the shard's.
// Ownership: a part of ShareShard; `resources` must outlive it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>

#include "absl/status/status.h"
#include "broker/share/share_context.h"
#include "broker/share/share_state_writer.h"
#include "common/lifetime.h"

namespace garam {

class FinalWrites {
 public:
  FinalWrites(ShareResources& resources, size_t shard) : resources_(resources), shard_(shard) {}

  void Start(ShareStateWrite write);
  // Abandons all writes, and ignores later ones.
  void Stop();

 private:
  struct Pending {
    ShareStateWrite write;
    int64_t bytes;
    RetryDelay delay;
  };
  using Position = std::list<Pending>::iterator;

  void Send(Position pending);
  void OnStored(Position pending, const absl::Status& status);
  void Remove(Position pending);

  ShareResources& resources_;
  const size_t shard_;
  std::list<Pending> pending_;
  Lifetime lifetime_;
};

}  // namespace garam
