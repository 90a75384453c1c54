// Reads the header of a request, and finds the API's row in the dispatch table.
//
// Threads: any. Pure.
#pragma once

#include "absl/status/statusor.h"
#include "broker/gateway/dispatch.h"
#include "proto/kafka/frame.h"

namespace garam {

struct RequestStart {
  kafka::RequestHeader header;
  const ApiRow* row;
};

// Leaves `reader` before the message. Fails for an unsupported API or version, except for
// ApiVersions, which responds to every version.
absl::StatusOr<RequestStart> ReadRequestStart(kafka::Reader& reader);

}  // namespace garam
