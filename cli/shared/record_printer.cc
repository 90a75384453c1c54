#include "cli/shared/record_printer.h"

#include "cli/shared/output_descriptor.h"
#include "common/status.h"

namespace garam::cli {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr size_t kOutputBytes = 64 << 10;
constexpr int64_t kOutputRecords = 100'000;      // Records without any text are committed too.
constexpr milliseconds kStopCheckInterval{100};  // How often the stop conditions are checked.

absl::Status CannotWrite() { return absl::CancelledError(); }

}  // namespace

absl::Status RecordPrinter::Limits::CheckIdle(steady_clock::time_point since) const {
  if (HasReaderClosed(out_descriptor)) return CannotWrite();
  if (idle_timeout && steady_clock::now() - since > *idle_timeout) {
    return absl::DeadlineExceededError("org.apache.kafka.common.errors.TimeoutException");
  }
  return absl::OkStatus();
}

absl::Status RecordPrinter::Run(const Write& write) {
  // A write to a slow reader can take longer than max.poll.interval.ms. The consumer has then left
  // its group, cannot commit, and would write the same records again without end.
  if (!CanWaitForReader(limits_.out_descriptor)) {
    consumer_.RequireAcknowledgements([this] { Print(); });
  }
  absl::Status status = WriteRecords(write);
  if (!Print()) status.Update(CannotWrite());
  return status;
}

absl::Status RecordPrinter::WriteRecords(const Write& write) {
  while (!limits_.is_over() && (limits_.records == -1 || count_ < limits_.records)) {
    ASSIGN_OR_RETURN(const client::Record* const record, Next());
    if (record == nullptr) break;
    ++count_;
    RETURN_IF_ERROR(write(*record, text_));
    const bool is_full = text_.size() >= kOutputBytes || count_ % kOutputRecords == 0;
    if (is_full) Print();
    if (!out_) return CannotWrite();  // `write` may have called Print too.
  }
  return absl::OkStatus();
}

bool RecordPrinter::Print() {
  out_ << text_ << std::flush;
  text_.clear();
  if (out_.good()) consumer_.Acknowledge();
  return out_.good();
}

absl::StatusOr<const client::Record*> RecordPrinter::Next() {
  ASSIGN_OR_RETURN(const client::Record* record, consumer_.Poll(milliseconds(0)));
  if (record != nullptr) return record;
  if (!Print()) return CannotWrite();
  const auto begin = steady_clock::now();
  while (!limits_.is_over()) {
    if (limits_.on_idle) limits_.on_idle();
    ASSIGN_OR_RETURN(record, consumer_.Poll(kStopCheckInterval));
    if (record != nullptr) return record;
    consumer_.Acknowledge();  // The poll may have passed over transaction markers.
    RETURN_IF_ERROR(limits_.CheckIdle(begin));
  }
  return nullptr;
}

}  // namespace garam::cli
