// Prints a consumer's records until a limit is reached.
//
// Threads: one.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <ostream>
#include <string>

#include "absl/status/statusor.h"
#include "client/rdkafka/consumer.h"

namespace garam::cli {

class RecordPrinter {
 public:
  struct Limits {
    int64_t records = -1;  // -1 for no limit.
    std::optional<std::chrono::milliseconds> idle_timeout{};
    // Returns true to stop: after a signal, or at the end of a topic.
    std::function<bool()> is_over;
    // The descriptor behind `out`. It is polled to detect a closed pipe while no records arrive.
    int out_descriptor = -1;
    // Optional. It is called whenever the consumer has no further record.
    std::function<void()> on_idle{};

    // The error of Run, if any, for a consumer that has had no record `since` that time.
    absl::Status CheckIdle(std::chrono::steady_clock::time_point since) const;
  };
  // Adds a record's text to `out`.
  using Write = std::function<absl::Status(const client::Record& record, std::string& out)>;

  RecordPrinter(rdkafka::Consumer& consumer, std::ostream& out, Limits limits)
      : consumer_(consumer), out_(out), limits_(std::move(limits)) {}

  // Flushes the output whenever no further record is available. Returns an error of the consumer or
  // of `write`, kDeadlineExceeded after the idle timeout, or kCancelled if a write to `out` fails.
  // Unless `out` can wait for a reader, the consumer commits only the records that were flushed.
  absl::Status Run(const Write& write);
  // Writes the buffered text, and returns whether all writes have succeeded.
  bool Print();
  int64_t count() const { return count_; }

 private:
  absl::Status WriteRecords(const Write& write);
  // Returns null when `is_over` is true.
  absl::StatusOr<const client::Record*> Next();

  rdkafka::Consumer& consumer_;
  std::ostream& out_;
  const Limits limits_;
  int64_t count_ = 0;
  std::string text_;
};

}  // namespace garam::cli
