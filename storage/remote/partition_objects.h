// Lists, reads and deletes the objects of one partition.
//
// Threads:   any. All calls block.
// Ownership: the store outlives it.
// Errors:    those of ObjectStore. A damaged object gives StoreError.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "storage/format/tier_state.h"
#include "storage/remote/block.h"
#include "storage/remote/object_keys.h"
#include "storage/remote/object_store.h"
#include "storage/remote/trailer.h"

namespace garam::storage {

// Whether `segment` was uploaded from a log with these leader epochs.
bool IsOfHistory(const RemoteSegment& segment, const TermRows& epochs);
// Whether `segment` has records of the log that `state` describes. Other objects remain from
// uncommitted uploads, from an earlier generation, or from before an unclean election.
bool BelongsTo(const RemoteSegment& segment, const TierState& state);

// The first of `segments` that has `offset`, or null. They are in the order of their names.
const RemoteSegment* FindSegment(std::span<const RemoteSegment> segments, Offset offset);
// The first of `segments` that begins at or after the end of that one, or null.
const RemoteSegment* FindSuccessor(std::span<const RemoteSegment> segments, Offset offset);

class PartitionObjects {
 public:
  PartitionObjects(ObjectStore& store, std::string prefix)
      : store_(store), prefix_(std::move(prefix)) {}

  // Visits the segments that end above `offset`, with the sizes of their objects, until `visit`
  // returns false. It has `is_page_end` for the last object of each request. Only the first
  // request is limited to `page_keys`.
  using Visit = absl::FunctionRef<bool(const RemoteSegment&, int64_t size, bool is_page_end)>;
  absl::Status ForEachSegment(Offset offset, size_t page_keys, Visit visit) const;
  // About one page of the segments of `state` that end above `offset`. A short page is continued
  // if FindSuccessor finds nothing in it. The result omits an object whose size is wrong, or that
  // is not of the history with `later_epochs`, unless those are null.
  absl::StatusOr<std::vector<RemoteSegment>> ListSegments(
      const TierState& state, Offset offset, size_t page_keys,
      const TermRows* later_epochs = nullptr) const;
  absl::StatusOr<std::vector<StartMarker>> ListMarkers() const;

  absl::StatusOr<Trailer> GetTrailer(const RemoteSegment& segment) const;
  absl::StatusOr<Block> GetBlock(const RemoteSegment& segment, const Trailer& trailer,
                                 const BlockInfo& block) const;

  absl::Status Put(const std::string& name, ObjectBody& body) const {
    return store_.Put(prefix_ + name, body);
  }
  // The object must not be empty.
  absl::Status CheckExists(const std::string& name) const {
    return store_.GetUnpaced(prefix_ + name, 0, 1).status();
  }
  absl::Status Delete(const std::string& name) const { return store_.Delete(prefix_ + name); }

  // The error for an offset that no object has. ListSegments has returned `listed` for it.
  absl::Status Missing(const TierState& state, Offset offset,
                       std::span<const RemoteSegment> listed) const;
  ObjectStore& store() const { return store_; }
  // For messages.
  std::string location() const { return store_.name() + "/" + prefix_; }

 private:
  absl::Status Damaged(const RemoteSegment& segment, int64_t position) const;

  ObjectStore& store_;
  const std::string prefix_;
};

}  // namespace garam::storage
