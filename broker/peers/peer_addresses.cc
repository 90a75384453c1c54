#include "broker/peers/peer_addresses.h"

#include <algorithm>
#include <utility>

namespace garam {
namespace {

// A single timeout does not show that the address is wrong: the machine may be busy.
constexpr int kTimeoutsMax = 3;

}  // namespace

void PeerAddresses::Set(AddressSource source, const HostPort& address) {
  Report& report = reports_[static_cast<size_t>(source)];
  if (report.address == address) return;
  const bool first = Candidates().empty();
  report = {.address = address, .is_candidate = true};
  if (first || (source == AddressSource::kPeer && !responding_)) Choose(address);
}

void PeerAddresses::OnHandshake(const HostPort& address, HandshakeOutcome outcome) {
  if (outcome == HandshakeOutcome::kDone) {
    responding_ = true;
    responded_at_ = address;
    // The peer's own report is kept: it may be a host name that later resolves to a new address.
    reports_[static_cast<size_t>(AddressSource::kConfiguration)].is_candidate = false;
    reports_[static_cast<size_t>(AddressSource::kMetadata)].is_candidate = false;
    return Choose(address);
  }
  if (address != current_) return;
  responding_ = false;
  if (outcome == HandshakeOutcome::kTimedOut && ++timeouts_ < kTimeoutsMax) return;
  const std::vector<HostPort> candidates = Candidates();
  auto next = std::find(candidates.begin(), candidates.end(), current_);
  if (next == candidates.end() || ++next == candidates.end()) next = candidates.begin();
  Choose(*next);
}

bool PeerAddresses::IsCertain(const HostPort& address) const {
  const Report& configured = reports_[static_cast<size_t>(AddressSource::kConfiguration)];
  return !configured.address.has_value() || *configured.address == address;
}

std::vector<HostPort> PeerAddresses::Candidates() const {
  std::vector<HostPort> candidates;
  if (responded_at_.has_value()) candidates.push_back(*responded_at_);
  for (const Report& report : reports_) {
    if (!report.is_candidate) continue;
    if (std::find(candidates.begin(), candidates.end(), *report.address) == candidates.end()) {
      candidates.push_back(*report.address);
    }
  }
  return candidates;
}

void PeerAddresses::Choose(HostPort address) {
  current_ = std::move(address);
  timeouts_ = 0;
}

}  // namespace garam
