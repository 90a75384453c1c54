// The messages with which two nodes authenticate each other, before either plane uses the
// connection (docs/design/security.md#between-brokers). Each has a fixed size.
//
//   preamble  connecting  "GS", version 1 << 4 | plane << 2 | offered protections, shard
//   offer     accepting   "GS", version 1 << 4 | offered protections, required ones, salt, nonce
//             The TLS handshake follows, if both nodes offer TLS.
//   proof     connecting  nonce, HMAC
//   verdict   accepting   code, HMAC
//
// In a byte of protections, 1 is TLS and 2 is the secret. Each HMAC covers its sender's role, the
// preamble, the offer, both nonces and the TLS channel binding. Without a key it is all zeros.
//
// In the byte of required protections, 4 says that the node can use tokens, which 0.2.0 cannot. A
// broker sends its token in the proof: the nonce then begins with "GTK1" and the token. The key of
// an HMAC is the secret's key, if it is used, followed by the accepting node's token and its
// decimal ID, if the connecting node has that token.
//
// Threads: one for each handshake. Pure.
// Errors:  kUnauthenticated, with the cause and the remedy.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "broker/peers/auth/peer_policy.h"
#include "common/ids.h"
#include "security/tls/certificate.h"

namespace garam {

inline constexpr size_t kPeerSaltBytes = 16;
inline constexpr size_t kPeerTokenBytes = 16;
inline constexpr size_t kPeerNonceBytes = 32;
inline constexpr size_t kPeerMacBytes = 32;
inline constexpr size_t kPeerPreambleBytes = 4;
inline constexpr size_t kPeerOfferBytes = 4 + kPeerSaltBytes + kPeerNonceBytes;
inline constexpr size_t kPeerProofBytes = kPeerNonceBytes + kPeerMacBytes;
inline constexpr size_t kPeerVerdictBytes = 1 + kPeerMacBytes;

// On the wire: never renumber.
enum class PeerPlane : uint8_t { kControl = 0, kReplication = 1 };

struct PeerRoute {
  PeerPlane plane = PeerPlane::kControl;
  uint8_t shard = 0;  // The connecting node's.
  friend bool operator==(const PeerRoute&, const PeerRoute&) = default;
};

// Returns nothing unless `first_bytes` is a preamble.
std::optional<PeerRoute> RouteOfPreamble(std::string_view first_bytes);

// The result of the TLS handshake. Empty without TLS.
struct PeerChannel {
  std::optional<tls::Certificate> certificate{};  // The other node's, verified.
  std::string binding{};
};

// The node that a connection is meant to reach.
struct PeerTarget {
  NodeId node = kNoNode;
  bool may_be_controller = false;
};

// Call the functions of both classes once each, in their order, and none after an error.
class ConnectingHandshake {
 public:
  struct Keys {
    std::string secret{};  // Derived from the secret and salt(), if the secret is used.
    std::string token{};   // The token of the process with salt(), if this node has it.
    std::string own_token{};
  };

  // `policy` outlives the handshake. `nonce` has kPeerNonceBytes random bytes.
  ConnectingHandshake(const PeerPolicy& policy, PeerRoute route, std::string nonce,
                      PeerTarget target = {});

  const std::string& preamble() const { return preamble_; }
  absl::Status OnOffer(std::string_view offer);
  Protections used() const { return used_; }
  std::string salt() const;
  // Returns the proof.
  absl::StatusOr<std::string> Prove(const PeerChannel& channel, const Keys& keys);
  // kUnavailable if the other node has yet to send its token to this node.
  absl::Status OnVerdict(std::string_view verdict) const;
  // Whether the other node needs this node's token, and its release cannot use one.
  bool found_old_controller() const { return found_old_controller_; }

 private:
  const PeerPolicy& policy_;
  const PeerTarget target_;
  std::string nonce_;
  const std::string preamble_;
  std::string offer_;
  Protections used_;
  std::string expected_mac_;
  bool found_old_controller_ = false;
};

class AcceptingHandshake {
 public:
  // `bytes` is sent even if `status` is an error, so that both nodes can log the cause.
  struct Reply {
    std::string bytes{};
    absl::Status status{};
    std::string token{};  // The connecting node's, if it has sent one and is accepted.
  };
  struct Keys {
    std::span<const std::string> secrets{};  // Derived from the accepted secrets and the salt.
    std::string own_token{};
    NodeId own_id = kNoNode;
    bool token_waived = false;  // A controller cannot use tokens.
  };

  // `policy` outlives the handshake. `nonce` has kPeerNonceBytes random bytes.
  AcceptingHandshake(const PeerPolicy& policy, std::string_view salt, std::string_view nonce);

  Reply OnPreamble(std::string_view preamble);
  Protections used() const { return used_; }
  Reply OnProof(std::string_view proof, const PeerChannel& channel, const Keys& keys) const;

 private:
  // Returns the reply if the proof was made with `token_key`, and with a secret if one is used.
  std::optional<Reply> Verify(std::string_view proof, const PeerChannel& channel, const Keys& keys,
                              const std::string& token_key) const;

  const PeerPolicy& policy_;
  const std::string offer_;
  std::string preamble_;
  Protections used_;
};

}  // namespace garam
