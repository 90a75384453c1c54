#include "broker/share/dead_letter_sender.h"

#include <string>
#include <utility>

#include "common/logging.h"
#include "common/mutation.h"

namespace garam {
namespace {

constexpr size_t kRangesPerWriteMax = 1000;
constexpr Duration kLetterRetryDelayMax = Millis(2000);
// An election of the destination's leader takes less time, and needs no log line.
constexpr Duration kLogFailureAfter = Millis(1000);
constexpr Duration kLogFailureEvery = Millis(60'000);

}  // namespace

DeadLetterSender::DeadLetterSender(const ShareContext& context, DeliveryWindow& window,
                                   const ShareStateWriter& writer, std::function<void()> changed)
    : context_(context),
      window_(window),
      writer_(writer),
      changed_(std::move(changed)),
      delay_(kLetterRetryDelayMax),
      retry_(context.executor(), [this] { Send(); }) {}

// A letter is written only after the state kArchiving is stored. Otherwise the next leader could
// deliver a record that has a dead letter.
void DeadLetterSender::Send() {
  if (writing_ || retry_.set() || lifetime_.ended()) return;
  if (window_.count(DeliveryState::kArchiving) == 0) return;
  if (ranges_.empty()) {
    ranges_ = window_.WaitingDeadLetters(kRangesPerWriteMax);
    revision_ = window_.revision();
  }
  if (writer_.stored_revision() < revision_) return;
  writing_ = true;
  context_.backend().WriteDeadLetters(
      context_.key.group, context_.partition, ranges_,
      lifetime_.Guard([this](const absl::StatusOr<Offset>& last) { OnWritten(last); }));
}

void DeadLetterSender::OnWritten(const absl::StatusOr<Offset>& last) {
  writing_ = false;
  const std::vector<DeliveryRange> ranges = std::exchange(ranges_, {});
  if (!last.ok() && !Mutated(Mutation::kShareLetterDropped)) return OnFailed(last.status());
  if (std::exchange(logged_, false)) LogInfo("{}: dead letters no longer fail", context_.name());
  error_ = absl::OkStatus();
  delay_.Reset();
  window_.ArchiveDeadLetters(ranges, last.value_or(ranges.back().last));
  changed_();
}

void DeadLetterSender::OnFailed(const absl::Status& status) {
  const MonoTime now = context_.now();
  if (error_.ok()) log_from_ = now + kLogFailureAfter;
  error_ = status;
  if (now >= log_from_) {
    LogWarn("{}: cannot write dead letters ({} waiting): {}", context_.name(),
            window_.count(DeliveryState::kArchiving),
            EscapeControls(std::string(status.message())));
    logged_ = true;
    log_from_ = now + kLogFailureEvery;
  }
  const Duration delay = delay_.Next(now);
  retry_.ArmNoLaterThan(now + delay);
  if (delay < kLetterRetryDelayMax) return;
  // Only a write of the state shows that an operator has reset or deleted the group.
  window_.RaiseRevision();
  changed_();
}

void DeadLetterSender::Stop() {
  lifetime_.End();
  retry_.Cancel();
}

}  // namespace garam
