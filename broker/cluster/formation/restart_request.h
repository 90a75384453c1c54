// A fatal status after which the process is to start again without an operator.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/strings/cord.h"

namespace garam {

inline constexpr char kRestartPayload[] = "garam/restart";

inline absl::Status RestartRequest(const std::string& reason) {
  absl::Status status = absl::AbortedError(reason);
  status.SetPayload(kRestartPayload, absl::Cord());
  return status;
}

inline bool IsRestartRequest(const absl::Status& status) {
  return status.GetPayload(kRestartPayload).has_value();
}

}  // namespace garam
