#include "broker/peers/auth/peer_policy.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/status.h"

namespace garam {
namespace {

constexpr char kSecretRemedy[] = "set garam.peer.secret to the same long random value on all nodes";
constexpr char kPrincipalsRemedy[] = "list the nodes' principals in garam.peer.principals";

bool IsListedPrincipal(const NodeCertificates& nodes, const std::string& subject) {
  const std::optional<std::string> name = nodes.mapping.Map(subject);
  return nodes.principals.contains(subject) || (name && nodes.principals.contains(*name));
}

// Returns nothing if the settings do not distinguish the nodes' certificates from the clients'.
std::optional<NodeCertificates> NodeCertificatesOf(const PeerSecuritySettings& settings,
                                                   const tls::Certificate& own) {
  const bool named = !settings.principals.empty();
  NodeCertificates nodes{.own_subject = own.subject,
                         .principals = named ? settings.principals : settings.super_users,
                         .mapping = settings.tls->mapping,
                         .checked_with_secret = named};
  const bool automatic = settings.mode == PeerSecurityMode::kAuto;
  if (named || !automatic) return nodes;
  nodes.checked_for_controllers = !settings.tls->client_auth_of_brokers_only;
  if (settings.denies_by_default || settings.tls->other_trust_store) return nodes;
  // A rule that this node's certificate passes is taken to hold for the other nodes too.
  if (IsListedPrincipal(nodes, own.subject)) return nodes;
  if (settings.voter_hosts.empty() || !tls::CoversHost(own, settings.voter_hosts.front())) {
    return std::nullopt;
  }
  nodes.hosts = settings.voter_hosts;
  return nodes;
}

std::string WarningOfOpenNode(const PeerSecuritySettings& settings) {
  constexpr char kOpen[] =
      "connections between nodes are not authenticated, so anybody who reaches this node's "
      "controller or inter-broker port can read and change all data";
  if (settings.mode == PeerSecurityMode::kOff) {
    const bool expected = settings.clients_are_checked || settings.tls || !settings.logins.empty();
    return expected ? absl::StrCat(kOpen, ": remove garam.peer.security=off") : "";
  }
  if (!settings.logins.empty()) {
    return absl::StrCat(kOpen, ": the JAAS configuration between brokers has no password; ",
                        kSecretRemedy);
  }
  return settings.clients_are_checked ? absl::StrCat(kOpen, ": ", kSecretRemedy) : "";
}

std::string WarningOfCertificates(const PeerPolicy& policy) {
  if (policy.offered.secret) return "";
  if (!policy.requests_certificate) {
    return absl::StrCat(
        "connections between nodes are encrypted but not authenticated, so anybody "
        "who reaches this node's port can act as a broker: ",
        kSecretRemedy, ", or ", kPrincipalsRemedy);
  }
  if (policy.certificates && policy.certificates->hosts.empty()) return "";
  return absl::StrCat("connections between nodes accept a client's certificate too",
                      policy.certificates
                          ? " if it names " + absl::StrJoin(policy.certificates->hosts, " or ")
                          : std::string(),
                      ": ", kPrincipalsRemedy, ", or ", kSecretRemedy);
}

std::string WarningOf(const PeerSecuritySettings& settings, const PeerPolicy& policy) {
  if (!policy.offered.any()) return WarningOfOpenNode(settings);
  const bool accepts = settings.mode == PeerSecurityMode::kAccept;
  if (accepts || settings.mode == PeerSecurityMode::kConnect) {
    return absl::StrCat(
        "connections between nodes need not be authenticated yet: once all nodes run with this "
        "value of garam.peer.security, set it to ",
        accepts ? "connect, or remove it if the controllers stay less secure" : "require");
  }
  std::string warning = WarningOfCertificates(policy);
  if (!policy.uses_token) return warning;
  return absl::StrCat(
      "connections between nodes that involve a controller have only the security of the "
      "controller listener: let only nodes reach the controllers, or give both listeners the "
      "same protocol",
      warning.empty() ? "" : "; also, ", warning);
}

absl::Status CheckPeerSettings(const PeerSecuritySettings& settings, Protections available) {
  if (settings.mode != PeerSecurityMode::kAuto && !available.any()) {
    return MakeError(Errc::kInvalidConfig,
                     absl::StrCat("garam.peer.security: this node has neither a certificate nor a "
                                  "secret for other nodes; use SSL on the controller listener, or ",
                                  kSecretRemedy));
  }
  if (!settings.principals.empty() && !available.tls) {
    return MakeError(Errc::kInvalidConfig,
                     "garam.peer.principals: the key names certificates, but neither the "
                     "controller listener nor the inter-broker listener uses TLS");
  }
  if (!settings.accepted_secret.empty() && !available.secret) {
    return MakeError(Errc::kInvalidConfig,
                     "garam.peer.accepted.secret: this node has no secret of its own; set "
                     "garam.peer.secret");
  }
  return absl::OkStatus();
}

PeerPolicy EnforcedPolicyOf(const PeerSecuritySettings& settings, const PeerIdentity& identity,
                            Protections offered) {
  using enum PeerSecurityMode;
  const bool automatic = settings.mode == kAuto;
  const bool named = !settings.principals.empty();
  Protections required = offered;
  if (automatic && offered.tls && settings.tls->brokers_only && !named) required.tls = false;
  if (automatic && identity.secret_of_brokers_only) required.secret = false;

  PeerPolicy policy;
  policy.offered = offered;
  policy.required_outgoing = required;
  if (automatic || settings.mode == kRequire) policy.required_incoming = required;
  policy.uses_token = required != offered;
  policy.initiates = offered.any();
  if (settings.mode == kAccept) {
    // The node still initiates, because the others may already require some of its protections.
    // It accepts open connections, so a check of principals would refuse only real nodes.
    policy.required_outgoing = {};
    return policy;
  }
  if (!offered.tls) return policy;

  // Without ssl.client.auth, the brokers' certificates may not be valid for TLS clients.
  const tls::ClientAuth client_auth = settings.tls->settings.client_auth;
  const bool by_certificate =
      named || (!required.secret && (!automatic || client_auth != tls::ClientAuth::kNone));
  policy.requests_certificate = by_certificate || client_auth == tls::ClientAuth::kRequired;
  if (by_certificate) policy.certificates = NodeCertificatesOf(settings, *identity.certificate);
  if (policy.certificates && !policy.certificates->checked_for_controllers)
    policy.uses_token = true;
  return policy;
}

// The login that lacks a password, if `policy` would let a client of the port act as a node.
const PeerSecuritySettings::Login* AvoidableLogin(const PeerSecuritySettings& settings,
                                                  const PeerPolicy& policy) {
  if (settings.mode != PeerSecurityMode::kAuto || policy.offered.secret) return nullptr;
  if (!settings.port_needs_credentials || settings.logins.empty()) return nullptr;
  if (policy.certificates && policy.certificates->hosts.empty()) return nullptr;
  const auto found =
      std::ranges::find_if(settings.logins, &PeerSecuritySettings::Login::brokers_only);
  return found == settings.logins.end() ? &settings.logins.front() : &*found;
}

// Requires a secret that no other node has.
absl::StatusOr<PeerPolicy> ClosedPolicyOf(const PeerSecuritySettings& settings,
                                          PeerIdentity identity,
                                          const PeerSecuritySettings::Login& login) {
  const std::string problem = absl::StrCat(
      "connections between nodes cannot be authenticated, because the JAAS "
      "configuration of the listener ",
      absl::AsciiStrToUpper(login.jaas.listener), " has no password");
  if (settings.needs_other_nodes) {
    return MakeError(Errc::kInvalidConfig, absl::StrCat(problem, ": ", kSecretRemedy));
  }
  identity.secret_of_brokers_only = login.brokers_only;
  PeerPolicy policy =
      EnforcedPolicyOf(settings, identity, {.tls = settings.tls.has_value(), .secret = true});
  policy.warning = absl::StrCat(problem, ", so this node refuses other brokers: ", kSecretRemedy);
  return policy;
}

}  // namespace

bool NodeCertificates::Match(const tls::Certificate& certificate) const {
  const auto is_covered = [&](const std::string& host) {
    return tls::CoversHost(certificate, host);
  };
  // A certificate with alternative names may have an empty subject.
  return (!own_subject.empty() && certificate.subject == own_subject) ||
         IsListedPrincipal(*this, certificate.subject) || std::ranges::any_of(hosts, is_covered);
}

absl::StatusOr<PeerPolicy> PeerPolicyOf(const PeerSecuritySettings& settings,
                                        const PeerIdentity& identity) {
  PeerPolicy policy;
  if (settings.mode != PeerSecurityMode::kOff) {
    if (settings.tls && !identity.certificate) {
      return MakeError(Errc::kInvalidConfig, "TLS between nodes needs a key store on every node");
    }
    const Protections offered{.tls = settings.tls.has_value(), .secret = identity.has_secret};
    RETURN_IF_ERROR(CheckPeerSettings(settings, offered));
    policy = EnforcedPolicyOf(settings, identity, offered);
  }
  if (const auto* const login = AvoidableLogin(settings, policy)) {
    return ClosedPolicyOf(settings, identity, *login);
  }
  // A controller needs the handshake to prove that it has a broker's token.
  if (settings.controller_only) policy.initiates = true;
  policy.warning = WarningOf(settings, policy);
  return policy;
}

}  // namespace garam
