#include "broker/peers/auth/peer_handshake.h"

#include <fmt/format.h>

#include <utility>

#include "common/sasl/scram_keys.h"
#include "common/status.h"

namespace garam {
namespace {

constexpr std::string_view kHandshakeMagic = "GS";
constexpr int kHandshakeVersion = 0x10;
constexpr int kTlsBit = 1;
constexpr int kSecretBit = 2;
constexpr int kReplicationBit = 4;
constexpr size_t kSaltAt = 4;

// On the wire: never renumber.
enum class Verdict : char { kAccepted = 1, kWrongSecret = 2, kNotANode = 3 };

// The labels have the same length, and only the last part of a transcript varies in size.
constexpr std::string_view kConnectingLabel = "garam peer 1 connects";
constexpr std::string_view kAcceptingLabel = "garam peer 1 accepts ";

constexpr char kWrongSecretCause[] =
    "the two nodes have different secrets; give all nodes the same JAAS password between brokers, "
    "or the same garam.peer.secret";

char ByteOf(Protections protections, int other_bits = 0) {
  return static_cast<char>(other_bits | (protections.tls ? kTlsBit : 0) |
                           (protections.secret ? kSecretBit : 0));
}

Protections ProtectionsIn(char byte) {
  return {.tls = (byte & kTlsBit) != 0, .secret = (byte & kSecretBit) != 0};
}

// Whether `message` has the magic and the version, and no other bits than the protections and
// `other_bits`.
bool HasHandshakeHead(std::string_view message, size_t size, int other_bits = 0) {
  return message.size() == size && message.starts_with(kHandshakeMagic) &&
         (static_cast<uint8_t>(message[2]) & ~(kTlsBit | kSecretBit | other_bits)) ==
             kHandshakeVersion;
}

absl::Status NotAHandshake() {
  return absl::UnauthenticatedError(
      "the other side does not speak the security handshake between nodes; check its address, and "
      "upgrade all nodes before securing them");
}

absl::Status CheckProtections(Protections used, Protections required, std::string_view requirer,
                              std::string_view lacker) {
  if (used.Includes(required)) return absl::OkStatus();
  return absl::UnauthenticatedError(fmt::format(
      "{} requires {} between nodes, but {} has none; give all nodes the same protocols for the "
      "controller listener and the inter-broker listener, and the same garam.peer.* settings",
      requirer, required.tls && !used.tls ? "TLS" : "a secret", lacker));
}

absl::Status CheckChannel(const PeerPolicy& policy, Protections used, const PeerChannel& channel) {
  if (!used.tls) return absl::OkStatus();
  if (used.secret && channel.binding.empty()) {
    return absl::UnauthenticatedError("the TLS session has no channel binding; enable TLSv1.3");
  }
  if (!policy.certificates || (used.secret && !policy.certificates->checked_with_secret)) {
    return absl::OkStatus();
  }
  if (!channel.certificate) return absl::UnauthenticatedError("the other node sent no certificate");
  if (policy.certificates->Match(*channel.certificate)) return absl::OkStatus();
  return absl::UnauthenticatedError(
      fmt::format("the certificate {} does not identify a node; if it belongs to one, add it to "
                  "garam.peer.principals on all nodes",
                  channel.certificate->subject));
}

struct Transcript {
  std::string_view preamble;
  std::string_view offer;
  std::string_view nonce;  // The connecting node's.
  std::string_view binding;

  std::string Mac(std::string_view key, std::string_view label) const {
    std::string message(label);
    for (const std::string_view part : {preamble, offer, nonce, binding}) message += part;
    return sasl::HmacSha256(key, message);
  }
};

std::string ZeroMac() { return std::string(kPeerMacBytes, '\0'); }

std::string EncodeVerdict(Verdict verdict, const std::string& mac = ZeroMac()) {
  return static_cast<char>(verdict) + mac;
}

std::string EncodePreamble(Protections offered, PeerRoute route) {
  const int plane = route.plane == PeerPlane::kReplication ? kReplicationBit : 0;
  std::string preamble(kHandshakeMagic);
  preamble += ByteOf(offered, kHandshakeVersion | plane);
  preamble += static_cast<char>(route.shard);
  return preamble;
}

std::string EncodeOffer(const PeerPolicy& policy, std::string_view salt, std::string_view nonce) {
  std::string offer(kHandshakeMagic);
  offer += ByteOf(policy.offered, kHandshakeVersion);
  offer += ByteOf(policy.required_incoming);
  offer += salt;
  offer += nonce;
  return offer;
}

}  // namespace

std::optional<PeerRoute> RouteOfPreamble(std::string_view first_bytes) {
  if (!HasHandshakeHead(first_bytes, kPeerPreambleBytes, kReplicationBit)) return std::nullopt;
  const bool replication = (first_bytes[2] & kReplicationBit) != 0;
  return PeerRoute{.plane = replication ? PeerPlane::kReplication : PeerPlane::kControl,
                   .shard = static_cast<uint8_t>(first_bytes[3])};
}

ConnectingHandshake::ConnectingHandshake(const PeerPolicy& policy, PeerRoute route,
                                         std::string nonce)
    : policy_(policy), nonce_(std::move(nonce)), preamble_(EncodePreamble(policy.offered, route)) {}

absl::Status ConnectingHandshake::OnOffer(std::string_view offer) {
  if (!HasHandshakeHead(offer, kPeerOfferBytes)) return NotAHandshake();
  offer_ = offer;
  used_ = policy_.offered.SharedWith(ProtectionsIn(offer[2]));
  RETURN_IF_ERROR(
      CheckProtections(used_, policy_.required_outgoing, "this node", "the other node"));
  return CheckProtections(used_, ProtectionsIn(offer[3]), "the other node", "this node");
}

std::string ConnectingHandshake::salt() const { return offer_.substr(kSaltAt, kPeerSaltBytes); }

absl::StatusOr<std::string> ConnectingHandshake::Prove(const PeerChannel& channel,
                                                       std::string_view key) {
  RETURN_IF_ERROR(CheckChannel(policy_, used_, channel));
  const Transcript transcript{preamble_, offer_, nonce_, channel.binding};
  expected_mac_ = used_.secret ? transcript.Mac(key, kAcceptingLabel) : ZeroMac();
  return nonce_ + (used_.secret ? transcript.Mac(key, kConnectingLabel) : ZeroMac());
}

absl::Status ConnectingHandshake::OnVerdict(std::string_view verdict) const {
  if (verdict.size() != kPeerVerdictBytes) return NotAHandshake();
  switch (static_cast<Verdict>(verdict[0])) {
    case Verdict::kAccepted:
      if (sasl::SecretsEqual(verdict.substr(1), expected_mac_)) return absl::OkStatus();
      return absl::UnauthenticatedError(
          "the other side did not prove that it knows the secret; check its address");
    case Verdict::kWrongSecret:
      return absl::UnauthenticatedError(kWrongSecretCause);
    case Verdict::kNotANode:
      return absl::UnauthenticatedError(
          "the other node does not accept this node's certificate; add its principal to "
          "garam.peer.principals on all nodes");
  }
  return NotAHandshake();
}

AcceptingHandshake::AcceptingHandshake(const PeerPolicy& policy, std::string_view salt,
                                       std::string_view nonce)
    : policy_(policy), offer_(EncodeOffer(policy, salt, nonce)) {}

AcceptingHandshake::Reply AcceptingHandshake::OnPreamble(std::string_view preamble) {
  if (!RouteOfPreamble(preamble)) return {.status = NotAHandshake()};
  preamble_ = preamble;
  used_ = policy_.offered.SharedWith(ProtectionsIn(preamble[2]));
  return {offer_,
          CheckProtections(used_, policy_.required_incoming, "this node", "the other node")};
}

// The connecting node proves itself first, so a stranger receives nothing to guess passwords with.
AcceptingHandshake::Reply AcceptingHandshake::OnProof(std::string_view proof,
                                                      const PeerChannel& channel,
                                                      std::span<const std::string> keys) const {
  if (proof.size() != kPeerProofBytes) return {.status = NotAHandshake()};
  if (absl::Status status = CheckChannel(policy_, used_, channel); !status.ok()) {
    return {EncodeVerdict(Verdict::kNotANode), std::move(status)};
  }
  if (!used_.secret) return {.bytes = EncodeVerdict(Verdict::kAccepted)};
  const Transcript transcript{preamble_, offer_, proof.substr(0, kPeerNonceBytes), channel.binding};
  for (const std::string& key : keys) {
    if (sasl::SecretsEqual(proof.substr(kPeerNonceBytes), transcript.Mac(key, kConnectingLabel))) {
      return {.bytes = EncodeVerdict(Verdict::kAccepted, transcript.Mac(key, kAcceptingLabel))};
    }
  }
  return {EncodeVerdict(Verdict::kWrongSecret), absl::UnauthenticatedError(kWrongSecretCause)};
}

}  // namespace garam
