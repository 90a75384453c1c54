// Interprets the responses of S3 and STS. A server is not trusted to be correct.
//
// Threads: any. Pure.
// Errors:  StoreError.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "security/http/client.h"
#include "storage/remote/object_store.h"
#include "storage/stores/signature.h"

namespace garam::storage {

// The code in the body of an error, such as NoSuchKey; empty if there is none.
std::string AwsErrorCode(const http_client::Response& response);

// Whether the same request may succeed a moment later.
bool IsTransientFailure(const http_client::Response& response);

// The cause of an unexpected response, with a bounded and escaped part of the server's text, from
// which the values in `hidden` are removed.
absl::Status AwsFailure(const http_client::Response& response, const AwsKeys& hidden);

struct S3Listing {
  std::vector<ObjectInfo> objects;  // Without the keys that end with a slash, which mark folders.
  bool is_truncated = false;
  std::string continuation_token;
};

// Parses the result of ListObjectsV2. Its keys must ascend from `after`, and begin with `prefix`.
absl::StatusOr<S3Listing> ParseS3Listing(std::string_view body, const std::string& prefix,
                                         const std::string& after);

}  // namespace garam::storage
