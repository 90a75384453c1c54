// The public keys of an identity provider (RFC 7517), which verify the signatures of tokens.
//
// Threads: any. Immutable.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "security/sasl/jwt.h"

namespace garam::sasl {

class KeySet {
 public:
  // Keeps the signing keys that are RSA of 2048 to 8192 bits, or EC on P-256, P-384 or P-521.
  // Fails with kInvalidConfig if `json` is not a key set.
  static absl::StatusOr<KeySet> Parse(std::string_view json);

  size_t size() const { return keys_.size(); }

  // Fails with kNotFound if a newer set might verify the token, and otherwise with
  // kUnauthenticated. Keys and URLs in the token's header are never used.
  absl::Status Verify(const Jwt& token) const;

  struct Key;

 private:
  std::vector<std::shared_ptr<const Key>> keys_;
};

}  // namespace garam::sasl
