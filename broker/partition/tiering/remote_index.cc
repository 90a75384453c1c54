#include "broker/partition/tiering/remote_index.h"

#include <utility>

namespace garam {
namespace {

using storage::RemoteSegment;

constexpr Duration kIndexTrimInterval = std::chrono::seconds(5);
// How long an unused entry stays while less than half of the memory is used.
constexpr Duration kIndexIdleMax = std::chrono::minutes(5);
constexpr size_t kIndexEntryBytes = 256;

}  // namespace

RemoteIndex::RemoteIndex(const TierContext& context, std::function<void()> on_missing)
    : context_(context),
      on_missing_(std::move(on_missing)),
      trim_(context.executor(), [this] { Trim(); }) {}

RemoteIndex::Listing RemoteIndex::FindListing(Offset offset) {
  for (auto at = listings_.upper_bound(offset); at != listings_.end(); ++at) {
    if (storage::FindSegment(*at->second.value, offset) == nullptr) continue;
    at->second.used_at = context_.now();
    return at->second.value;
  }
  return nullptr;
}

void RemoteIndex::List(Offset offset, ListDone done) {
  if (Listing listing = FindListing(offset)) return std::move(done)(std::move(listing));
  list_waiters_.emplace_back(offset, std::move(done));
  ListNext();
}

void RemoteIndex::ListNext() {
  if (list_waiters_.empty() || std::exchange(is_listing_, true)) return;
  const Offset offset = list_waiters_.front().first;
  context_.stats->fetch_requests.Add();
  context_.Run(
      RemoteStorage::Lane::kRead, lifetime_,
      [offset, state = context_.state(), keys = context_.settings().page_keys](
          const storage::PartitionObjects& objects) -> absl::StatusOr<std::vector<RemoteSegment>> {
        ASSIGN_OR_RETURN(auto listed, objects.ListSegments(*state, offset, keys));
        if (storage::FindSegment(listed, offset) != nullptr) return listed;
        return objects.Missing(*state, offset, listed);
      },
      [this, offset](auto listed) { OnListed(offset, std::move(listed)); });
}

void RemoteIndex::OnListed(Offset offset, absl::StatusOr<std::vector<RemoteSegment>> listed) {
  is_listing_ = false;
  absl::StatusOr<Listing> result;
  if (listed.ok()) {
    const auto listing = std::make_shared<const std::vector<RemoteSegment>>(*std::move(listed));
    result = listing;
    MemoryBudget::Charge charge;
    if (Charge(listing->capacity() * sizeof(RemoteSegment), charge)) {
      listings_[listing->back().end] = {listing, context_.now(), std::move(charge)};
    }
  } else {
    result = listed.status();
    context_.stats->fetch_errors.Add();
    if (absl::IsNotFound(listed.status()) && offset >= context_.log().start_offset()) on_missing_();
  }
  // A missing object affects only its own offsets.
  const auto is_answered = [&](Offset wanted) {
    if (result.ok()) return storage::FindSegment(**result, wanted) != nullptr;
    return wanted == offset || !absl::IsNotFound(result.status());
  };
  std::vector<ListDone> answered;
  for (auto& [wanted, done] : std::exchange(list_waiters_, {})) {
    if (is_answered(wanted)) {
      answered.push_back(std::move(done));
    } else {
      list_waiters_.emplace_back(wanted, std::move(done));
    }
  }
  ListNext();
  for (ListDone& done : answered) std::move(done)(result);
}

void RemoteIndex::Find(Offset offset, SegmentDone done) {
  List(offset, [this, offset, done = std::move(done)](absl::StatusOr<Listing> listing) mutable {
    if (!listing.ok()) return std::move(done)(listing.status());
    FindTrailer(*storage::FindSegment(**listing, offset), std::move(done));
  });
}

void RemoteIndex::FindTrailer(const RemoteSegment& name, SegmentDone done) {
  if (const auto cached = trailers_.find(name); cached != trailers_.end()) {
    cached->second.used_at = context_.now();
    return std::move(done)(Segment{name, cached->second.value});
  }
  std::vector<SegmentDone>& waiters = trailer_waiters_[name];
  waiters.push_back(std::move(done));
  if (waiters.size() > 1) return;
  context_.stats->fetch_requests.Add();
  context_.Run(
      RemoteStorage::Lane::kRead, lifetime_,
      [name](const storage::PartitionObjects& objects) { return objects.GetTrailer(name); },
      [this, name](auto trailer) { OnTrailer(name, std::move(trailer)); });
}

void RemoteIndex::OnTrailer(const RemoteSegment& name, absl::StatusOr<storage::Trailer> trailer) {
  absl::StatusOr<Segment> result;
  if (trailer.ok()) {
    result = Segment{name, std::make_shared<const storage::Trailer>(*std::move(trailer))};
    MemoryBudget::Charge charge;
    if (Charge(2 * static_cast<size_t>(name.trailer_bytes), charge)) {
      trailers_[name] = {result->trailer, context_.now(), std::move(charge)};
    }
  } else {
    result = trailer.status();
    context_.stats->fetch_errors.Add();
    if (absl::IsNotFound(trailer.status())) Clear();
  }
  auto waiters = trailer_waiters_.extract(name);
  for (SegmentDone& done : waiters.mapped()) std::move(done)(result);
}

bool RemoteIndex::Charge(size_t bytes, MemoryBudget::Charge& charge) {
  MemoryBudget& memory = context_.remote->index_memory();
  trim_.ArmNoLaterThan(context_.now() + kIndexTrimInterval);
  if (memory.TryCharge(kIndexEntryBytes + bytes, charge)) return true;
  Clear();
  return memory.TryCharge(kIndexEntryBytes + bytes, charge);
}

void RemoteIndex::Clear() {
  listings_.clear();
  trailers_.clear();
}

void RemoteIndex::Trim() {
  const MemoryBudget& memory = context_.remote->index_memory();
  const Duration idle_max =
      memory.used() > memory.bytes_max() / 2 ? kIndexTrimInterval : kIndexIdleMax;
  const auto is_idle = [before = context_.now() - idle_max](const auto& entry) {
    return entry.second.used_at <= before;
  };
  std::erase_if(listings_, is_idle);
  std::erase_if(trailers_, is_idle);
  if (listings_.empty() && trailers_.empty()) return;
  trim_.ArmNoLaterThan(context_.now() + kIndexTrimInterval);
}

}  // namespace garam
