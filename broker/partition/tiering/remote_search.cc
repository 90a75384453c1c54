#include "broker/partition/tiering/remote_search.h"

#include <algorithm>
#include <utility>

#include "common/status.h"

namespace garam {
namespace {

using storage::RemoteSegment;

constexpr Duration kEstimateTimeout = Millis(300);
// Clients repeat a failed search with little or no backoff.
constexpr Duration kSearchErrorDelay = Millis(500);
constexpr Duration kSearchFailureShownFor = std::chrono::minutes(1);
// A search that has timed out may still wait for the store.
constexpr size_t kRemoteSearchesMax = 256;

int64_t MaxTimestampOf(const RemoteSegment& segment) {
  return segment.has_timestamps ? segment.time_ms : -1;
}

}  // namespace

RemoteSearch::Id RemoteSearch::Begin(Duration timeout, Duration error_delay, int64_t timestamp_ms,
                                     Done done) {
  const Id id = ++last_id_;
  const TimerId timer =
      context_.executor().PostAt(context_.now() + timeout, lifetime_.Guard([this, id] {
        std::exchange(searches_.at(id).done, nullptr)(
            MakeError(Errc::kTimedOut, "the object store has not responded in time"));
      }));
  searches_[id] = {std::move(done), timer, timestamp_ms, context_.now() + timeout, error_delay};
  if (searches_.size() > kRemoteSearchesMax) End(id, RemoteReadError());
  return id;
}

void RemoteSearch::End(Id id, absl::StatusOr<RemoteFound> result) {
  auto search = searches_.extract(id);
  context_.executor().Cancel(search.mapped().timer);
  if (search.mapped().done) std::move(search.mapped().done)(std::move(result));
}

void RemoteSearch::Stop(const absl::Status& reason) {
  while (!searches_.empty()) End(searches_.begin()->first, reason);
}

template <class Next>
auto RemoteSearch::Step(Id id, Offset offset, Next next) {
  return [this, id, offset, next](const auto& result) {
    if (!searches_.contains(id)) return;
    if (result.ok()) return next(*result);
    if (offset >= context_.log().start_offset() && !absl::IsCancelled(result.status())) {
      context_.remote->Warn(context_.partition.identity.name(), "search remote records",
                            result.status());
      failing_.Set(1);
      recovered_.Cancel();
      recovered_.ArmNoLaterThan(context_.now() + kSearchFailureShownFor);
    }
    context_.executor().PostAt(context_.now() + searches_.at(id).error_delay,
                               lifetime_.Guard([this, id] {
                                 if (searches_.contains(id)) End(id, RemoteReadError());
                               }));
  };
}

void RemoteSearch::Continue(Id id, Offset from, void (RemoteSearch::*step)(Id, Offset)) {
  context_.executor().Post(lifetime_.Guard([this, id, from, step] {
    const auto search = searches_.find(id);
    if (search == searches_.end()) return;
    const Offset next = std::max(from, context_.log().start_offset());
    if (next >= context_.log().local_start_offset() || !search->second.done) {
      return End(id,
                 RemoteFound{.timestamp_ms = search->second.timestamp_ms, .searched_until = next});
    }
    if (context_.state() == nullptr || next >= context_.state()->end) {
      return End(id, MakeError(Errc::kLeaderNotReady, "the remote segments are not known yet"));
    }
    (this->*step)(id, next);
  }));
}

void RemoteSearch::FindBatch(int64_t timestamp_ms, Offset from, Done done) {
  const Id id =
      Begin(context_.settings().search_timeout, kSearchErrorDelay, timestamp_ms, std::move(done));
  // A search for a recent time does not depend on the store.
  const storage::TierStatePtr& state = context_.state();
  if (state != nullptr && timestamp_ms > state->remote_time_ms) {
    from = std::max(from, state->local_start);
  }
  Continue(id, from, &RemoteSearch::SearchListing);
}

void RemoteSearch::SearchListing(Id id, Offset from) {
  index_.List(from, Step(id, from, [this, id, from](const RemoteIndex::Listing& listing) {
                Offset next = from;
                while (const RemoteSegment* segment = storage::FindSegment(*listing, next)) {
                  if (MaxTimestampOf(*segment) >= searches_.at(id).timestamp_ms) {
                    return Continue(id, next, &RemoteSearch::SearchSegment);
                  }
                  next = segment->end;
                }
                Continue(id, next, &RemoteSearch::SearchListing);
              }));
}

void RemoteSearch::SearchSegment(Id id, Offset from) {
  const int64_t timestamp_ms = searches_.at(id).timestamp_ms;
  const auto search_block = [this, id, from, timestamp_ms](const RemoteBlocks::BlockPtr& block) {
    const Offset end = block->info().end;
    std::optional<Bytes> batch = block->FindByTimestamp(timestamp_ms, from, end);
    blocks_.OnRead(*block, from);
    if (batch) return End(id, RemoteFound{.batch = std::move(batch)});
    Continue(id, end, &RemoteSearch::SearchListing);
  };
  index_.Find(from, Step(id, from, [=, this](const RemoteIndex::Segment& segment) {
                for (const storage::BlockInfo& block : segment.trailer->blocks) {
                  if (block.end <= from || block.max_timestamp_ms < timestamp_ms) continue;
                  return blocks_.Load(std::max(from, block.base), searches_.at(id).deadline,
                                      Step(id, from, search_block));
                }
                Continue(id, segment.name.end, &RemoteSearch::SearchListing);
              }));
}

void RemoteSearch::FindMaxTimestamp(Offset from, Done done) {
  const Id id = Begin(context_.settings().search_timeout, kSearchErrorDelay, -1, std::move(done));
  Continue(id, from, &RemoteSearch::MaximizeListing);
}

void RemoteSearch::MaximizeListing(Id id, Offset from) {
  index_.List(from, Step(id, from, [this, id, from](const RemoteIndex::Listing& listing) {
                int64_t& largest = searches_.at(id).timestamp_ms;
                Offset next = from;
                while (const RemoteSegment* segment = storage::FindSegment(*listing, next)) {
                  if (next >= context_.log().local_start_offset()) break;
                  if (segment->base < std::max(from, context_.log().start_offset())) {
                    return Continue(id, next, &RemoteSearch::MaximizeSegment);
                  }
                  largest = std::max(largest, MaxTimestampOf(*segment));
                  next = segment->end;
                }
                Continue(id, next, &RemoteSearch::MaximizeListing);
              }));
}

// The segment's largest timestamp may be that of a deleted record.
void RemoteSearch::MaximizeSegment(Id id, Offset from) {
  index_.Find(from, Step(id, from, [this, id, from](const RemoteIndex::Segment& segment) {
                int64_t& largest = searches_.at(id).timestamp_ms;
                for (const storage::BlockInfo& block : segment.trailer->blocks) {
                  if (block.base >= from) largest = std::max(largest, block.max_timestamp_ms);
                }
                const auto add_first =
                    [this, id, from, end = segment.name.end](const RemoteBlocks::BlockPtr& first) {
                      int64_t& so_far = searches_.at(id).timestamp_ms;
                      so_far = std::max(so_far, first->MaxTimestamp(from));
                      blocks_.OnRead(*first, from);
                      Continue(id, end, &RemoteSearch::MaximizeListing);
                    };
                blocks_.Load(from, searches_.at(id).deadline, Step(id, from, add_first));
              }));
}

void RemoteSearch::EstimateTimestamp(Offset from, Done done) {
  const Id id = Begin(kEstimateTimeout, Duration(), -1, std::move(done));
  Continue(id, from, &RemoteSearch::EstimateInSegment);
}

void RemoteSearch::EstimateInSegment(Id id, Offset from) {
  index_.Find(from, Step(id, from, [this, id, from](const RemoteIndex::Segment& segment) {
                for (const storage::BlockInfo& block : segment.trailer->blocks) {
                  if (block.data_end <= std::max(from, block.base)) continue;
                  return End(id, RemoteFound{.has_record = true,
                                             .timestamp_ms = block.first_timestamp_ms,
                                             .searched_until = std::max(from, block.base)});
                }
                Continue(id, segment.name.end, &RemoteSearch::EstimateInSegment);
              }));
}

}  // namespace garam
