// Chooses the address at which to contact one peer, among those that the configuration, the cluster
// metadata and the peer itself have reported.
//
// The configured address is tried first, because the metadata may predate a move of all brokers.
// Until the peer responds, its addresses are tried round-robin, and a new address from the peer
// itself is tried next. Once it responds at an address, the other addresses from the configuration
// and the metadata are dropped until their source reports a different one.
//
// Threads: one at a time. Pure.
#pragma once

#include <array>
#include <optional>
#include <vector>

#include "broker/config/broker_config.h"
#include "broker/peers/peers.h"

namespace garam {

enum class AddressSource : uint8_t { kPeer, kConfiguration, kMetadata };

class PeerAddresses {
 public:
  // Records the address that `source` reports for the peer.
  void Set(AddressSource source, const HostPort& address);
  // Records the outcome of a handshake at `address`.
  void OnHandshake(const HostPort& address, HandshakeOutcome outcome);

  // The address to try next. Valid after the first Set.
  const HostPort& current() const { return current_; }
  bool HasAlternatives() const { return Candidates().size() > 1; }
  // Whether the peer must be at `address`, provided that this broker's configuration is correct.
  // Any other address may have been taken over by a different node.
  bool IsCertain(const HostPort& address) const;

 private:
  struct Report {
    std::optional<HostPort> address{};
    bool is_candidate = false;  // False once a successful handshake has superseded it.
  };

  std::vector<HostPort> Candidates() const;  // Without duplicates.
  void Choose(HostPort address);

  std::array<Report, 3> reports_{};  // By source.
  std::optional<HostPort> responded_at_{};
  HostPort current_{};
  bool responding_ = false;  // Whether the last handshake succeeded.
  int timeouts_ = 0;         // At `current_`, since it was chosen.
};

}  // namespace garam
