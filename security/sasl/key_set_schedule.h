// Decides when a broker requests the key set of an identity provider again.
//
// Threads: one. Pure. Times are of the wall clock, which may be set back.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "security/sasl/server_settings.h"

namespace garam::sasl {

class KeySetSchedule {
 public:
  // Clients choose the key ids, so they cause at most one request in this time.
  static constexpr int64_t kUnknownKeyPauseMs = 10'000;

  explicit KeySetSchedule(const OAuthServerSettings& settings)
      : refresh_ms_(settings.refresh_ms),
        backoff_first_ms_(settings.retry_backoff_ms),
        backoff_max_ms_(settings.retry_backoff_max_ms) {}

  void OnUnknownKey() { key_unknown_ = true; }

  // The wait for the next request begins at the next call of TakeDue.
  void OnResponse(bool succeeded) {
    backoff_ms_ =
        succeeded ? 0 : std::min(std::max(2 * backoff_ms_, backoff_first_ms_), backoff_max_ms_);
    wait_ms_ = succeeded ? refresh_ms_ : backoff_ms_;
    waiting_since_ms_.reset();
  }

  // Returns whether to send a request now.
  bool TakeDue(int64_t now_ms) {
    if (!waiting_since_ms_) waiting_since_ms_ = now_ms;
    if (key_unknown_ && (!unknown_key_request_ms_ ||
                         HasPassed(kUnknownKeyPauseMs, *unknown_key_request_ms_, now_ms))) {
      key_unknown_ = false;
      unknown_key_request_ms_ = now_ms;
      return true;
    }
    return HasPassed(wait_ms_, *waiting_since_ms_, now_ms);
  }

 private:
  static bool HasPassed(int64_t wait_ms, int64_t since_ms, int64_t now_ms) {
    return now_ms < since_ms || now_ms - since_ms >= wait_ms;
  }

  const int64_t refresh_ms_;
  const int64_t backoff_first_ms_;
  const int64_t backoff_max_ms_;
  int64_t backoff_ms_ = 0;
  int64_t wait_ms_ = 0;
  std::optional<int64_t> waiting_since_ms_;
  bool key_unknown_ = false;
  std::optional<int64_t> unknown_key_request_ms_;
};

}  // namespace garam::sasl
