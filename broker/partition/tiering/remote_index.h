// Finds the remote segment of an offset, and its trailer. It keeps recent listings and trailers
// while the broker's memory for them lasts.
//
// Threads:   the partition's shard. A callback may run before its call returns.
// Ownership: a part of Tiering. It drops its callbacks when it is destroyed.
// Errors:    those of storage::PartitionObjects.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "broker/partition/tiering/tier_context.h"

namespace garam {

class RemoteIndex {
 public:
  using Listing = std::shared_ptr<const std::vector<storage::RemoteSegment>>;
  using ListDone = absl::AnyInvocable<void(absl::StatusOr<Listing>) &&>;
  struct Segment {
    storage::RemoteSegment name;
    std::shared_ptr<const storage::Trailer> trailer;
  };
  using SegmentDone = absl::AnyInvocable<void(absl::StatusOr<Segment>) &&>;

  // `on_missing` runs when a listing lacks an offset of the log.
  RemoteIndex(const TierContext& context, std::function<void()> on_missing);

  // Gives consecutive segments, one of which has `offset`. The offset must have been uploaded.
  void List(Offset offset, ListDone done);
  // Gives the segment that has `offset`.
  void Find(Offset offset, SegmentDone done);
  // Forgets everything, because an object was not as listed.
  void Clear();

 private:
  template <class Value>
  struct Cached {
    Value value;
    MonoTime used_at;
    MemoryBudget::Charge charge;
  };

  Listing FindListing(Offset offset);
  void ListNext();
  void OnListed(Offset offset, absl::StatusOr<std::vector<storage::RemoteSegment>> listed);
  void FindTrailer(const storage::RemoteSegment& name, SegmentDone done);
  void OnTrailer(const storage::RemoteSegment& name, absl::StatusOr<storage::Trailer> trailer);
  // Makes room among this partition's entries if the broker has none.
  bool Charge(size_t bytes, MemoryBudget::Charge& charge);
  void Trim();

  const TierContext& context_;
  const std::function<void()> on_missing_;
  std::map<Offset, Cached<Listing>> listings_;  // By the end of the last segment.
  std::map<storage::RemoteSegment, Cached<std::shared_ptr<const storage::Trailer>>> trailers_;
  // One listing runs at a time, because it probably has the other offsets too.
  std::vector<std::pair<Offset, ListDone>> list_waiters_;
  bool is_listing_ = false;
  std::map<storage::RemoteSegment, std::vector<SegmentDone>> trailer_waiters_;
  Alarm trim_;
  Lifetime lifetime_;
};

}  // namespace garam
