#include "broker/peers/auth/peer_credentials.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/peers/auth/peer_handshake.h"
#include "common/status.h"
#include "security/sasl/listener_jaas.h"
#include "security/sasl/scram_keys.h"

namespace garam {
namespace {

// Each start of another node brings a new salt.
constexpr size_t kCachedKeysMax = 1024;

// The mechanism and the iterations are part of version 1 of the handshake.
std::string DerivePeerKey(const std::string& secret, const std::string& salt) {
  constexpr int32_t kIterations = 16384;
  return sasl::SaltPassword(sasl::Mechanism::kScramSha256, secret, salt, kIterations);
}

// Empty if the listener's JAAS configuration has no password, as with unsigned tokens.
absl::StatusOr<std::string> ReadPeerPassword(const PeerSecuritySettings::Login& login) {
  if (login.mechanism == sasl::Mechanism::kOAuthBearer) {
    ASSIGN_OR_RETURN(const auto section, sasl::ReadJaasSection(login.jaas));
    const auto jaas_module = sasl::FindJaasModule(login.jaas, section, login.mechanism);
    std::string secret = jaas_module ? jaas_module->Option("clientSecret").value_or("") : "";
    if (!secret.empty()) return secret;
  }
  ASSIGN_OR_RETURN(const auto own, sasl::ReadBrokerLogin(login.jaas, login.mechanism));
  return own ? own->password : std::string();
}

// Host names are not checked: replication connects to IP addresses, and the handshake identifies
// the other node.
absl::StatusOr<std::shared_ptr<tls::ContextSource>> OpenPeerContext(
    const PeerSecuritySettings::Tls& stores, tls::Role role, tls::ClientAuth client_auth) {
  tls::Settings settings = stores.settings;
  settings.verify_host_name = false;
  settings.client_auth = client_auth;
  auto source = tls::ContextSource::Open(role, std::move(settings));
  if (source.ok()) return source;
  return MakeError(Errc::kInvalidConfig,
                   absl::StrCat("TLS between nodes, with the settings of ", stores.listener, ": ",
                                source.status().message()));
}

}  // namespace

absl::StatusOr<std::shared_ptr<PeerCredentials>> PeerCredentials::Open(
    const PeerSecuritySettings& settings) {
  auto made = std::make_shared<PeerCredentials>();
  PeerIdentity identity;
  const bool enabled = settings.mode != PeerSecurityMode::kOff;
  if (enabled) RETURN_IF_ERROR(made->ReadSecret(settings, identity));
  if (enabled && settings.tls) {
    ASSIGN_OR_RETURN(made->client_tls_,
                     OpenPeerContext(*settings.tls, tls::Role::kClient, tls::ClientAuth::kNone));
    identity.certificate = made->client_tls_->current()->certificate();
  }
  ASSIGN_OR_RETURN(made->policy_, PeerPolicyOf(settings, identity));
  if (made->policy_.offered.tls) {
    const tls::ClientAuth client_auth =
        made->policy_.requests_certificate ? tls::ClientAuth::kRequired : tls::ClientAuth::kNone;
    ASSIGN_OR_RETURN(made->server_tls_,
                     OpenPeerContext(*settings.tls, tls::Role::kServer, client_auth));
  }
  made->node_id_ = settings.node_id;
  if (!made->policy_.offered.secret) return made;
  if (!identity.has_secret) made->secret_ = sasl::SecureRandomBytes(kPeerMacBytes);
  for (const std::string& secret : {made->secret_, settings.accepted_secret}) {
    if (secret.empty()) continue;
    made->accepted_keys_.push_back(DerivePeerKey(secret, made->tokens_.salt()));
  }
  return made;
}

absl::Status PeerCredentials::ReadSecret(const PeerSecuritySettings& settings,
                                         PeerIdentity& identity) {
  secret_ = settings.secret;
  for (const PeerSecuritySettings::Login& login : settings.logins) {
    if (!secret_.empty()) break;
    ASSIGN_OR_RETURN(secret_, ReadPeerPassword(login));
    identity.secret_of_brokers_only = login.brokers_only;
  }
  identity.has_secret = !secret_.empty();
  return absl::OkStatus();
}

bool PeerCredentials::AcceptsOpen() const {
  return !policy_.required_incoming.any() && (!policy_.uses_token || tokens_.HasOldController());
}

AcceptingHandshake::Keys PeerCredentials::AcceptedKeys() const {
  return {.secrets = accepted_keys_,
          .own_token = tokens_.own(),
          .own_id = node_id_,
          .token_waived = tokens_.HasOldController()};
}

std::string PeerCredentials::KeyFor(const std::string& salt) {
  // The lock is held while a key is derived, so that simultaneous connections derive it once.
  MutexLock lock(mutex_);
  if (keys_by_salt_.size() >= kCachedKeysMax) keys_by_salt_.clear();
  std::string& key = keys_by_salt_[salt];
  if (key.empty()) key = DerivePeerKey(secret_, salt);
  return key;
}

}  // namespace garam
