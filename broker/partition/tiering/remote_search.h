// Searches the records below the local log start offset by their timestamps.
//
// Threads:   the partition's shard. A callback may run before its call returns.
// Ownership: a part of Tiering. Call Stop before destroying it.
// Errors:    see RemoteReads.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include "broker/partition/remote_reads.h"
#include "broker/partition/tiering/remote_blocks.h"

namespace garam {

class RemoteSearch {
 public:
  using Done = RemoteReads::SearchDone;

  RemoteSearch(const TierContext& context, RemoteIndex& index, RemoteBlocks& blocks)
      : context_(context),
        index_(index),
        blocks_(blocks),
        failing_(context.stats->failing),
        recovered_(context.executor(), [this] { failing_.Set(0); }) {}

  // See RemoteReads.
  void FindBatch(int64_t timestamp_ms, Offset from, Done done);
  void FindMaxTimestamp(Offset from, Done done);
  void EstimateTimestamp(Offset from, Done done);

  // Fails the running searches.
  void Stop(const absl::Status& reason);

 private:
  using Id = uint64_t;
  struct Search {
    Done done;
    TimerId timer = kNoTimer;
    int64_t timestamp_ms = -1;
    MonoTime deadline{};
    Duration error_delay{};
  };

  Id Begin(Duration timeout, Duration error_delay, int64_t timestamp_ms, Done done);
  void End(Id id, absl::StatusOr<RemoteFound> result);
  // Wraps `next`, which continues a search with the value of a successful step at `offset`.
  template <class Next>
  auto Step(Id id, Offset offset, Next next);
  // Continues with `step` in a later task, at an offset that the log has, or ends the search.
  void Continue(Id id, Offset from, void (RemoteSearch::*step)(Id, Offset));
  void SearchListing(Id id, Offset from);
  void SearchSegment(Id id, Offset from);
  void MaximizeListing(Id id, Offset from);
  void MaximizeSegment(Id id, Offset from);
  void EstimateInSegment(Id id, Offset from);

  const TierContext& context_;
  RemoteIndex& index_;
  RemoteBlocks& blocks_;
  Id last_id_ = 0;
  std::map<Id, Search> searches_;
  GaugePart failing_;
  Alarm recovered_;
  Lifetime lifetime_;
};

}  // namespace garam
