// Reads the header of a request, finds the API's row in the dispatch table, and calls its handler.
//
// Threads: CallHandler on the request's shard. ReadRequestStart is pure.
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

// Charges the handler's time to the caller's request quota.
void CallHandler(const ApiRow& row, const RequestPtr& request);

}  // namespace garam
