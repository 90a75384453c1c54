// Holds the current keys of an S3 store, and renews them before they expire.
//
// Threads: any. Get blocks while no valid keys are known, and for the one caller that renews them.
// Errors:  those of the source, when the previous keys have expired too.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <utility>

#include "absl/status/statusor.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "security/http/client.h"
#include "storage/stores/s3_plan.h"
#include "storage/stores/signature.h"

namespace garam::storage {

struct KeyLease {
  AwsKeys keys{};
  int64_t expires_at_ms = INT64_MAX;  // On the wall clock.
};

class CredentialCache {
 public:
  using Source = std::function<absl::StatusOr<KeyLease>()>;

  // It asks the source at half of a lease's time, and each minute for keys that do not expire.
  // `clock` outlives it.
  CredentialCache(Source source, const Clock& clock) : source_(std::move(source)), clock_(clock) {}

  absl::StatusOr<AwsKeys> Get();
  // The server has rejected the keys, so they are renewed early.
  void Distrust();

 private:
  bool HasValidKeys() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Take(absl::StatusOr<KeyLease> result) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const Source source_;
  const Clock& clock_;
  Mutex mutex_;
  std::condition_variable renewed_;
  KeyLease lease_ ABSL_GUARDED_BY(mutex_) = {.expires_at_ms = INT64_MIN};
  absl::Status error_ ABSL_GUARDED_BY(mutex_);  // The result of the last renewal.
  MonoTime asked_at_ ABSL_GUARDED_BY(mutex_) = MonoTime::min();
  MonoTime renew_at_ ABSL_GUARDED_BY(mutex_) = MonoTime::min();
  bool is_renewing_ ABSL_GUARDED_BY(mutex_) = false;
};

// Reads the token file, and exchanges the token for keys. `sts` has the options for `identity.sts`.
absl::StatusOr<KeyLease> AssumeWebIdentity(const WebIdentity& identity,
                                           const http_client::Options& sts);

}  // namespace garam::storage
