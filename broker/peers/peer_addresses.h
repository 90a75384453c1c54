// Where one peer is looked for, of all the places where it is said to be.
//
// The configuration's is asked first; what the cluster's metadata remembers may be from before
// everybody moved. Until the peer answers at one, its places are asked round and round, and one
// that it names itself next. Where it answers it is looked for from then on, until something else
// is said of it.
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
  // Where the peer is now, as `source` has it.
  void Set(AddressSource source, const HostPort& address);
  // How a handshake at `address` has ended.
  void OnAsked(const HostPort& address, HandshakeOutcome outcome);

  // Where to ask next; after the first Set.
  const HostPort& current() const { return current_; }
  bool HasAlternatives() const { return Places().size() > 1; }
  // Whether the peer has to be there, if this broker is configured right. At a place that was only
  // remembered there may be a stranger by now.
  bool IsCertain(const HostPort& address) const;

 private:
  struct Word {
    std::optional<HostPort> address{};
    bool stands = false;  // The peer has not answered since, at another address perhaps.
  };

  std::vector<HostPort> Places() const;  // Where it may be, each once.
  void Choose(HostPort address);

  std::array<Word, 3> words_{};  // By source.
  std::optional<HostPort> answered_at_{};
  HostPort current_{};
  bool answers_ = false;  // The peer did, when it was last asked.
  int silent_ = 0;        // How often `current_` has not answered in time since it was chosen.
};

}  // namespace garam
