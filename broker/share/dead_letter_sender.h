// Has the dead letters of a window written, and archives each record once its letter is stored. It
// repeats a failed write for as long as the group has a dead-letter topic.
//
// Threads:   the partition's shard.
// Ownership: a part of SharePartition; the objects that it refers to must outlive it.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/share/delivery_window.h"
#include "broker/share/share_context.h"
#include "broker/share/share_state_writer.h"
#include "common/alarm.h"
#include "common/lifetime.h"

namespace garam {

class DeadLetterSender {
 public:
  // `changed` is called after the sender has changed the window.
  DeadLetterSender(const ShareContext& context, DeliveryWindow& window,
                   const ShareStateWriter& writer, std::function<void()> changed);

  // Call it when the window has changed or has been stored.
  void Send();
  void Stop();

  // The result of the last attempt.
  const absl::Status& error() const { return error_; }

 private:
  void OnWritten(const absl::StatusOr<Offset>& last);
  void OnFailed(const absl::Status& status);

  const ShareContext& context_;
  DeliveryWindow& window_;
  const ShareStateWriter& writer_;
  const std::function<void()> changed_;
  std::vector<DeliveryRange> ranges_;  // The current attempt writes their letters.
  uint64_t revision_ = 0;              // The attempt waits until this revision is stored.
  bool writing_ = false;
  absl::Status error_;
  bool logged_ = false;  // The log has a line for the current series of failures.
  MonoTime log_from_;    // The earliest time of the next line.
  RetryDelay delay_;
  Alarm retry_;
  Lifetime lifetime_;
};

}  // namespace garam
