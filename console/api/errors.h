// The API's representation of errors.
//
// Threads: any. Pure.
#pragma once

#include <boost/json/object.hpp>

#include "absl/status/status.h"

namespace garam::console {

// The schema Error of the OpenAPI description: a code such as TOPIC_ALREADY_EXISTS, a message and
// possibly a hint. A response may also contain it, for an item that has failed.
boost::json::object ErrorJson(const absl::Status& error);

// The HTTP status for a Kafka error, or else for the status's code. kInvalidArgument is 400,
// kPermissionDenied 403, kNotFound 404, kFailedPrecondition 409 and kUnavailable 503.
unsigned StatusOfError(const absl::Status& error);

}  // namespace garam::console
