// A node's policy, TLS contexts and keys for its connections to other nodes. None of them depends
// on the cluster metadata.
//
// Threads: any. Open and KeyFor block.
// Errors:  kInvalidConfig. A message never contains a secret.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/config/peer_security.h"
#include "broker/peers/auth/peer_policy.h"
#include "common/tls/context.h"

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

  // The random salt of this process, and the keys of the accepted secrets with that salt.
  const std::string& salt() const { return salt_; }
  const std::vector<std::string>& accepted_keys() const { return accepted_keys_; }
  // The key of this node's secret with another node's salt.
  std::string KeyFor(const std::string& salt);

 private:
  absl::Status ReadSecret(const PeerSecuritySettings& settings, PeerIdentity& identity);

  PeerPolicy policy_;
  std::shared_ptr<tls::ContextSource> server_tls_;
  std::shared_ptr<tls::ContextSource> client_tls_;
  std::string secret_;
  std::string salt_;
  std::vector<std::string> accepted_keys_;

  std::mutex mutex_;
  std::map<std::string, std::string> keys_by_salt_;  // Guarded by mutex_.
};

}  // namespace garam
