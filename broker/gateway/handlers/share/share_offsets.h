// Common code of the handlers that describe share groups or change their offsets.
//
// Threads: any; no state.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "broker/gateway/error_map.h"
#include "common/status.h"

namespace garam {

// Sets the error code and the message of a response, or of one of its entries.
template <class Entry>
void SetErrorAndMessage(Entry& entry, const absl::Status& status) {
  entry.error_code = ToErrorCode(status);
  if (!status.ok()) entry.error_message = std::string(status.message());
}

// With Kafka's text, which the commands print.
inline absl::Status NoSuchTopicPartition() {
  return MakeError(Errc::kUnknownTopic, "This server does not host this topic-partition.");
}

}  // namespace garam
