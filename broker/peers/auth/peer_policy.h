// Decides how a node secures its connections to other nodes, and which certificates identify one
// (docs/design/security.md#between-brokers).
//
// Threads: any. Pure.
// Errors:  kInvalidConfig if the settings ask for a check that the node cannot make.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/config/peer_security.h"
#include "security/tls/certificate.h"
#include "security/tls/principal_mapping.h"

namespace garam {

struct Protections {
  bool tls = false;
  bool secret = false;

  bool any() const { return tls || secret; }
  bool Includes(Protections other) const {
    return (tls || !other.tls) && (secret || !other.secret);
  }
  Protections SharedWith(Protections other) const {
    return {.tls = tls && other.tls, .secret = secret && other.secret};
  }
  friend bool operator==(const Protections&, const Protections&) = default;
};

// A verified certificate identifies a node if it matches any of these.
struct NodeCertificates {
  std::string own_subject{};
  std::set<std::string, std::less<>> principals{};  // Subjects, or their mapped names.
  tls::PrincipalMapping mapping{};
  std::vector<std::string> hosts{};
  bool checked_with_secret = false;  // If not, the secret alone identifies a node.
  bool checked_for_controllers = true;

  bool Match(const tls::Certificate& certificate) const;
};

struct PeerPolicy {
  // A connection uses the protections that both nodes offer.
  Protections offered{};
  Protections required_incoming{};
  Protections required_outgoing{};
  // The required protections are only those of the controllers. Brokers must use all offered ones,
  // and a node that connects with fewer must prove that it has this node's token.
  bool uses_token = false;
  bool initiates = false;  // Outgoing connections begin with the handshake.
  bool requests_certificate = false;
  std::optional<NodeCertificates> certificates{};  // Unset: certificates identify nobody.
  std::string warning{};  // One line with the remedy, if others can act as nodes.
};

// The contents of the files that the settings name.
struct PeerIdentity {
  std::optional<tls::Certificate> certificate{};  // Set if the settings have TLS.
  bool has_secret = false;
  bool secret_of_brokers_only = false;
};

// If the result offers a secret that `identity` lacks, the node must use a random one.
absl::StatusOr<PeerPolicy> PeerPolicyOf(const PeerSecuritySettings& settings,
                                        const PeerIdentity& identity);

}  // namespace garam
