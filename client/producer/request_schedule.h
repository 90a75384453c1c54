// Decides when the producer repeats a request about the cluster: periodically, and after an error
// with a backoff that grows while the responses do not help.
//
// Threads: one at a time. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "client/producer/settings.h"

namespace garam::producer {

class RequestSchedule {
 public:
  // The first request is due at once.
  RequestSchedule(Backoff backoff, Duration interval) : backoff_(backoff), interval_(interval) {}

  MonoTime due() const { return due_; }
  // The requests in a row that errors have caused, and that have not helped.
  int64_t repeats() const { return repeats_; }

  // An error calls for another request.
  void Hasten() {
    is_hastened_ = true;
    due_ = std::min(due_, sent_ + backoff_.After(repeats_ + 1));
  }
  void OnSent(MonoTime now) {
    const bool is_repeat = std::exchange(is_hastened_, false) && now - sent_ <= 2 * backoff_.max;
    repeats_ = is_repeat ? repeats_ + 1 : 0;
    sent_ = now;
    due_ = now + interval_;
  }
  void OnHelped() { repeats_ = 0; }

 private:
  const Backoff backoff_;
  const Duration interval_;
  MonoTime due_{};
  MonoTime sent_{};
  bool is_hastened_ = false;
  int64_t repeats_ = 0;
};

}  // namespace garam::producer
