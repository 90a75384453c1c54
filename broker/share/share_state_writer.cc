#include "broker/share/share_state_writer.h"

#include <utility>

#include "common/check.h"
#include "common/mutation.h"
#include "common/status.h"

namespace garam {
namespace {

// Only the description of a window shows how a record was finished, so a large state omits that.
ShareState JoinFinishedRanges(ShareState state) {
  constexpr size_t kExactRangesMax = 16;
  if (state.ranges.size() <= kExactRangesMax) return state;
  std::vector<DeliveryRange> joined;
  joined.reserve(state.ranges.size());
  for (const DeliveryRange& range : state.ranges) {
    if (!joined.empty() && joined.back().last + 1 == range.first &&
        IsFinished(joined.back().state) && IsFinished(range.state)) {
      joined.back().last = range.last;
      if (joined.back().state != range.state) joined.back().state = DeliveryState::kArchived;
    } else {
      joined.push_back(range);
    }
  }
  state.ranges = std::move(joined);
  return state;
}

}  // namespace

ShareStateWriter::ShareStateWriter(const ShareContext& context, ShareOwner owner,
                                   const DeliveryWindow& window, Events events)
    : context_(context),
      owner_(owner),
      window_(window),
      events_(std::move(events)),
      delay_(Millis(200)),
      retry_(context.executor(), [this] { Flush(); }),
      timeout_(context.executor(), [this] { FailOverdue(); }) {}

void ShareStateWriter::Flush() {
  const uint64_t revision = window_.revision();
  if (write_ || retry_.set() || lifetime_.ended() || revision == stored_revision_) return;
  write_ = Write{revision, context_.now(), std::exchange(next_observers_, {})};
  context_.backend().Store(
      context_.key, owner_, ++sequence_, JoinFinishedRanges(window_.StateToStore()), context_.shard,
      lifetime_.Guard([this](const absl::Status& status) { OnStored(status); }));
}

void ShareStateWriter::OnStored(const absl::Status& status) {
  const MonoTime now = context_.now();
  if (!status.ok()) {
    if (ErrcOf(status) == Errc::kFencedStateEpoch) return events_.fenced();
    EndObservers(status);
    write_.reset();
    return retry_.ArmNoLaterThan(now + delay_.Next(now));
  }
  Write write = *std::exchange(write_, std::nullopt);
  context_.resources.metrics.store_times.Observe(now - write.started);
  delay_.Reset();
  stored_revision_ = write.revision;
  Flush();
  for (Done& done : write.observers) std::move(done)(status);
  while (!waiters_.empty() && waiters_.front().revision <= write.revision) CompleteFirst(status);
  events_.stored();
}

bool ShareStateWriter::WritesSince(MonoTime since) const {
  return write_ && (write_->started >= since || window_.revision() > write_->revision);
}

void ShareStateWriter::AwaitWriteSince(MonoTime since, Done done) {
  GARAM_CHECK(WritesSince(since) && !lifetime_.ended());
  (write_->started >= since ? write_->observers : next_observers_).push_back(std::move(done));
}

void ShareStateWriter::EndObservers(const absl::Status& error) {
  if (!write_) return;
  for (Done& done : std::exchange(write_->observers, {})) std::move(done)(error);
  for (Done& done : std::exchange(next_observers_, {})) std::move(done)(error);
}

void ShareStateWriter::AwaitStored(Done done) {
  if (window_.revision() == stored_revision_ || Mutated(Mutation::kShareAcknowledgedEarly)) {
    return std::move(done)(absl::OkStatus());
  }
  const MonoTime deadline = context_.now() + context_.resources.env.write_timeout;
  waiters_.push_back({window_.revision(), deadline, std::move(done)});
  timeout_.ArmNoLaterThan(deadline);
}

void ShareStateWriter::FailOverdue() {
  while (!waiters_.empty() && waiters_.front().deadline <= context_.now()) {
    CompleteFirst(MakeError(Errc::kCoordinatorNotAvailable,
                            "the group's coordinator has not stored the acknowledgements in time"));
  }
  if (!waiters_.empty()) timeout_.ArmNoLaterThan(waiters_.front().deadline);
}

void ShareStateWriter::Stop(const absl::Status& reason) {
  lifetime_.End();
  retry_.Cancel();
  timeout_.Cancel();
  EndObservers(MakeError(Errc::kFencedStateEpoch, "the share partition has closed"));
  while (!waiters_.empty()) CompleteFirst(reason);
}

ShareStateWrite ShareStateWriter::NextWrite() const {
  return {context_.key, owner_, sequence_, JoinFinishedRanges(window_.StateToStore())};
}

void ShareStateWriter::CompleteFirst(const absl::Status& status) {
  Done done = std::move(waiters_.front().done);
  waiters_.pop_front();
  std::move(done)(status);
}

}  // namespace garam
