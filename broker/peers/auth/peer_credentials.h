// A node's policy, TLS contexts and keys for its connections to other nodes. None of them depends
// on the cluster metadata.
//
// Threads: any. Open and KeyFor block.
// Errors:  kInvalidConfig. A message never contains a secret.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/config/peer_security.h"
#include "broker/peers/auth/peer_handshake.h"
#include "broker/peers/auth/peer_policy.h"
#include "broker/peers/auth/peer_tokens.h"
#include "common/mutex.h"
#include "security/tls/context.h"

namespace garam {

class PeerCredentials {
 public:
  // Reads the stores and the JAAS file.
  static absl::StatusOr<std::shared_ptr<PeerCredentials>> Open(
      const PeerSecuritySettings& settings);

  const PeerPolicy& policy() const { return policy_; }
  // Null without TLS.
  const std::shared_ptr<tls::ContextSource>& server_tls() const { return server_tls_; }
  const std::shared_ptr<tls::ContextSource>& client_tls() const { return client_tls_; }

  PeerTokens& tokens() { return tokens_; }
  // Whether the node now serves a connection that does not begin with the handshake.
  bool AcceptsOpen() const;
  AcceptingHandshake::Keys AcceptedKeys() const;
  // The key of this node's secret with another node's salt.
  std::string KeyFor(const std::string& salt);

 private:
  absl::Status ReadSecret(const PeerSecuritySettings& settings, PeerIdentity& identity);

  PeerPolicy policy_;
  std::shared_ptr<tls::ContextSource> server_tls_;
  std::shared_ptr<tls::ContextSource> client_tls_;
  std::string secret_;
  NodeId node_id_ = kNoNode;
  PeerTokens tokens_;
  std::vector<std::string> accepted_keys_;  // Derived with the salt of tokens_.

  Mutex mutex_;
  std::map<std::string, std::string> keys_by_salt_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace garam
