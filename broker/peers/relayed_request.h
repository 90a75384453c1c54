// A Kafka request that a broker makes for a caller whom it has authenticated. The console sends
// these to its own gateway and to those of other brokers (docs/design/console.md).
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "common/bytes.h"
#include "security/security_protocol.h"

namespace garam {

struct RelayedCaller {
  std::string user{};     // Without the type "User:".
  std::string address{};  // An IP address, as in an ACL's host.
  SecurityProtocol protocol = SecurityProtocol::kPlaintext;
  std::string login_method{};  // A SASL mechanism, "certificate", or empty.
};

struct RelayedRequest {
  RelayedCaller caller{};
  std::string frame{};  // Without its length prefix.
};

// Joins the pieces of an encoded frame.
inline std::string WithoutLengthPrefix(const std::vector<Bytes>& frame) {
  size_t bytes = 0;
  for (const Bytes& piece : frame) bytes += piece.size();
  std::string joined;
  joined.reserve(bytes);
  size_t prefix_bytes = sizeof(int32_t);
  for (const Bytes& piece : frame) {
    const size_t skipped = std::min(prefix_bytes, piece.size());
    prefix_bytes -= skipped;
    joined.append(piece.view().substr(skipped));
  }
  return joined;
}

// Receives the response without its length prefix, on any thread. If the broker stops first, it may
// be destroyed without a call.
using RelayDone = absl::AnyInvocable<void(absl::StatusOr<std::string>) &&>;
using RelayHandler = std::function<void(RelayedRequest request, RelayDone done)>;

}  // namespace garam
