// GoogleMock matchers for absl::Status and absl::StatusOr. They tell success from an error that
// has no code, which a comparison with Errc::kUnknown cannot do.
#pragma once

#include <gmock/gmock.h>

#include <optional>
#include <string>

#include "common/status.h"

namespace garam {

inline absl::Status StatusIn(const absl::Status& status) { return status; }

template <typename T>
absl::Status StatusIn(const absl::StatusOr<T>& result) {
  return result.status();
}

// The error code, or nullopt for success.
template <typename Result>
std::optional<Errc> ErrorIn(const Result& result) {
  const absl::Status status = StatusIn(result);
  return status.ok() ? std::nullopt : std::optional(ErrcOf(status));
}

MATCHER(IsOk, negation ? "is an error" : "is ok") {
  *result_listener << "the status is " << StatusIn(arg);
  return StatusIn(arg).ok();
}

MATCHER_P(FailsWith, errc,
          (negation ? "does not fail with " : "fails with ") + std::string(ErrcName(errc))) {
  const absl::Status status = StatusIn(arg);
  *result_listener << "the status is " << status;
  return !status.ok() && ErrcOf(status) == errc;
}

}  // namespace garam
