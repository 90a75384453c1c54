// The error codes for transactional producers.
#pragma once

#include "broker/gateway/error_map.h"

namespace garam {

// KIP-588 introduced PRODUCER_FENCED. Older request versions get INVALID_PRODUCER_EPOCH instead.
inline kafka::ErrorCode ToTransactionError(const absl::Status& status, bool knows_fenced) {
  const kafka::ErrorCode code = ToErrorCode(status);
  const bool fenced = code == kafka::ErrorCode::kProducerFenced;
  return fenced && !knows_fenced ? kafka::ErrorCode::kInvalidProducerEpoch : code;
}

}  // namespace garam
