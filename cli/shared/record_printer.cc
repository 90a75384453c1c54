#include "cli/shared/record_printer.h"

#include <poll.h>

#include "common/status.h"

namespace garam::cli {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr size_t kOutputBytes = 64 << 10;
constexpr milliseconds kStopCheckInterval{100};  // How often the stop conditions are checked.

absl::Status CannotWrite() { return absl::CancelledError(); }

bool IsPipeClosed(int descriptor) {
  pollfd pipe{.fd = descriptor, .events = 0, .revents = 0};
  return poll(&pipe, 1, 0) == 1 && (pipe.revents & POLLERR) != 0;
}

}  // namespace

absl::Status RecordPrinter::Limits::CheckIdle(steady_clock::time_point since) const {
  if (IsPipeClosed(out_descriptor)) return CannotWrite();
  if (idle_timeout && steady_clock::now() - since > *idle_timeout) {
    return absl::DeadlineExceededError("org.apache.kafka.common.errors.TimeoutException");
  }
  return absl::OkStatus();
}

absl::Status RecordPrinter::Run(const Write& write) {
  while (!limits_.is_over() && (limits_.records == -1 || count_ < limits_.records)) {
    ASSIGN_OR_RETURN(const client::Record* const record, Next());
    if (record == nullptr) break;
    ++count_;
    absl::Status status = write(*record, text_);
    if (!status.ok()) {
      Print();
      return status;
    }
    if (text_.size() >= kOutputBytes && !Print()) return CannotWrite();
  }
  return Print() ? absl::OkStatus() : CannotWrite();
}

bool RecordPrinter::Print() {
  out_ << text_ << std::flush;
  text_.clear();
  return out_.good();
}

absl::StatusOr<const client::Record*> RecordPrinter::Next() {
  ASSIGN_OR_RETURN(const client::Record* record, consumer_.Poll(milliseconds(0)));
  if (record != nullptr) return record;
  if (!text_.empty() && !Print()) return CannotWrite();
  const auto begin = steady_clock::now();
  while (!limits_.is_over()) {
    if (limits_.on_idle) limits_.on_idle();
    ASSIGN_OR_RETURN(record, consumer_.Poll(kStopCheckInterval));
    if (record != nullptr) return record;
    RETURN_IF_ERROR(limits_.CheckIdle(begin));
  }
  return nullptr;
}

}  // namespace garam::cli
