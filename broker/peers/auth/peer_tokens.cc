#include "broker/peers/auth/peer_tokens.h"

#include <algorithm>
#include <utility>

#include "broker/peers/auth/peer_handshake.h"
#include "security/sasl/scram_keys.h"

namespace garam {

PeerTokens::Entry::Entry(std::string value)
    : token(std::move(value)),
      salt(sasl::HmacSha256(token, "garam peer 1 salt").substr(0, kPeerSaltBytes)) {}

PeerTokens::PeerTokens() : own_(sasl::SecureRandomBytes(kPeerTokenBytes)) {}

void PeerTokens::Add(const std::string& token) {
  Entry added(token);
  const MutexLock lock(mutex_);
  std::erase_if(received_, [&](const Entry& each) { return each.salt == added.salt; });
  if (received_.size() == kReceivedMax) received_.pop_front();
  received_.push_back(std::move(added));
}

std::string PeerTokens::Find(std::string_view salt) const {
  const MutexLock lock(mutex_);
  const auto found = std::ranges::find(received_, salt, &Entry::salt);
  return found == received_.end() ? "" : found->token;
}

void PeerTokens::AddOldController(std::weak_ptr<const void> connection) {
  const MutexLock lock(mutex_);
  std::erase_if(old_controllers_, [](const auto& each) { return each.expired(); });
  old_controllers_.push_back(std::move(connection));
}

bool PeerTokens::HasOldController() const {
  const MutexLock lock(mutex_);
  return std::ranges::any_of(old_controllers_, [](const auto& each) { return !each.expired(); });
}

}  // namespace garam
