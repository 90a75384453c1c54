// AWS Signature Version 4 for S3, in the Authorization header.
//
// Threads: any. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace garam::storage {

struct AwsKeys {
  std::string id{};
  std::string secret{};
  std::string session_token{};  // Empty unless the keys are temporary.
};

struct S3Request {
  // The path and the query, as they are sent.
  std::string Target() const;

  std::string method = "GET";
  std::string path = "/";                      // Encoded.
  std::map<std::string, std::string> query{};  // Not encoded.
  // All are signed. Names are in lower case, and values have no white space at their ends or twice
  // in a row. Without x-amz-content-sha256, the body is empty.
  std::map<std::string, std::string> headers{};
};

// Adds the headers for the time, the body's hash, the session token and the signature.
void SignS3Request(S3Request& request, const AwsKeys& keys, std::string_view region,
                   int64_t wall_ms);

// Percent-encodes all bytes except the unreserved ones and those in `kept`.
std::string UriEncoded(std::string_view text, std::string_view kept = {});

}  // namespace garam::storage
