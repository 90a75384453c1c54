// The URL of a key set or a token endpoint.
//
// Threads: any. Pure.
// Errors:  kInvalidConfig. A message does not contain the URL, which may hold a secret.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace garam::sasl {

struct Url {
  enum class Scheme { kFile, kHttp, kHttps };
  Scheme scheme = Scheme::kFile;
  std::string authority{};  // The host and the port, as written.
  std::string host{};       // An IPv6 address has no brackets.
  uint16_t port = 0;
  std::string target{};  // The path with the query, or the path of the file.

  // For messages: the URL without its query.
  std::string Describe() const;
};

absl::StatusOr<Url> ParseUrl(std::string_view text);

// The encoding application/x-www-form-urlencoded.
std::string FormEncoded(std::string_view text);

}  // namespace garam::sasl
