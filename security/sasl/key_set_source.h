// Keeps the current key set of a listener, from a file or an identity provider.
//
// Threads: Verify on any; Load and TakeDue on one at a time.
// Errors:  kInvalidConfig for files; kUnavailable for the identity provider. After an error, the
//          previous keys stay in force.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "common/mutex.h"
#include "security/sasl/http_client.h"
#include "security/sasl/key_set.h"
#include "security/sasl/key_set_schedule.h"
#include "security/sasl/server_settings.h"

namespace garam::sasl {

class KeySetSource {
 public:
  KeySetSource(Url url, tls::Settings tls, const OAuthServerSettings& settings);

  // Reads the key set. Returns whether it has changed.
  absl::StatusOr<bool> Load();
  // Returns whether to call Load now. A file is always due.
  bool TakeDue(int64_t now_ms);

  absl::Status Verify(const Jwt& token);

 private:
  absl::StatusOr<std::string> ReadText() const;
  absl::StatusOr<bool> Replace();
  absl::Status Unusable(std::string_view reason) const;

  const ProviderRequest request_;
  KeySetSchedule schedule_;
  std::string text_;
  std::atomic<bool> key_unknown_ = false;
  Mutex mutex_;
  // Null before the first load.
  std::shared_ptr<const KeySet> keys_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace garam::sasl
