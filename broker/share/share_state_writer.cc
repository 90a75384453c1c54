#include "broker/share/share_state_writer.h"

#include <utility>

#include "common/mutation.h"
#include "common/status.h"

namespace garam {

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
  if (writing_ || retry_.set() || lifetime_.ended() || revision == stored_revision_) return;
  writing_ = true;
  context_.backend().Store(
      context_.key, owner_, ++sequence_, window_.StateToStore(), context_.shard,
      lifetime_.Guard([this, revision, started = context_.now()](const absl::Status& status) {
        OnStored(revision, started, status);
      }));
}

void ShareStateWriter::OnStored(uint64_t revision, MonoTime started, const absl::Status& status) {
  writing_ = false;
  const MonoTime now = context_.now();
  if (!status.ok()) {
    if (ErrcOf(status) == Errc::kFencedStateEpoch) return events_.fenced();
    return retry_.ArmNoLaterThan(now + delay_.Next(now));
  }
  context_.resources.metrics.store_times.Observe(now - started);
  delay_.Reset();
  stored_revision_ = revision;
  Flush();
  while (!waiters_.empty() && waiters_.front().revision <= revision) CompleteFirst(status);
  events_.stored();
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
  while (!waiters_.empty()) CompleteFirst(reason);
}

void ShareStateWriter::CompleteFirst(const absl::Status& status) {
  Done done = std::move(waiters_.front().done);
  waiters_.pop_front();
  std::move(done)(status);
}

}  // namespace garam
