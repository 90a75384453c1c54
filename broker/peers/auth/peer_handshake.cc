#include "broker/peers/auth/peer_handshake.h"

#include <fmt/format.h>

#include <utility>

#include "common/check.h"
#include "common/status.h"
#include "security/sasl/scram_keys.h"

namespace garam {
namespace {

constexpr std::string_view kHandshakeMagic = "GS";
constexpr int kHandshakeVersion = 0x10;
constexpr int kTlsBit = 1;
constexpr int kSecretBit = 2;
constexpr int kReplicationBit = 4;
constexpr int kTokensBit = 4;
constexpr std::string_view kTokenTag = "GTK1";
constexpr size_t kSaltAt = 4;

// On the wire: never renumber.
enum class Verdict : char { kAccepted = 1, kWrongSecret = 2, kNotANode = 3, kNoToken = 4 };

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
      "controller listener and the inter-broker listener, and the same garam.peer.* settings, "
      "such as garam.peer.secret",
      requirer, required.tls && !used.tls ? "TLS" : "a secret", lacker));
}

absl::Status CheckCertificate(const PeerPolicy& policy, Protections used,
                              const PeerChannel& channel) {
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

// The checks for every node.
absl::Status CheckChannel(const PeerPolicy& policy, Protections used, const PeerChannel& channel) {
  if (!used.tls) return absl::OkStatus();
  if (used.secret && channel.binding.empty()) {
    return absl::UnauthenticatedError("the TLS session has no channel binding; enable TLSv1.3");
  }
  if (policy.certificates && !policy.certificates->checked_for_controllers) return absl::OkStatus();
  return CheckCertificate(policy, used, channel);
}

// The further checks for a node that is not known to be a controller.
absl::Status CheckBroker(const PeerPolicy& policy, Protections used, const PeerChannel& channel) {
  if (!policy.uses_token) return absl::OkStatus();
  RETURN_IF_ERROR(CheckProtections(used, policy.offered, "this node", "the other node"));
  return CheckCertificate(policy, used, channel);
}

// With the ID, a stranger at one broker's address cannot relay a controller's proof to another.
std::string TokenKey(const std::string& token, NodeId node) {
  return token.empty() ? "" : token + std::to_string(node.value());
}

std::string ZeroMac() { return std::string(kPeerMacBytes, '\0'); }

struct Transcript {
  std::string_view preamble;
  std::string_view offer;
  std::string_view nonce;  // The connecting node's.
  std::string_view binding;

  std::string Mac(std::string_view key, std::string_view label) const {
    if (key.empty()) return ZeroMac();
    std::string message(label);
    for (const std::string_view part : {preamble, offer, nonce, binding}) message += part;
    return sasl::HmacSha256(key, message);
  }
};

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
  offer += ByteOf(policy.required_incoming, kTokensBit);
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
                                         std::string nonce, PeerTarget target)
    : policy_(policy),
      target_(target),
      nonce_(std::move(nonce)),
      preamble_(EncodePreamble(policy.offered, route)) {}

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
                                                       const Keys& keys) {
  RETURN_IF_ERROR(CheckChannel(policy_, used_, channel));
  if (absl::Status as_broker = CheckBroker(policy_, used_, channel); !as_broker.ok()) {
    if (!target_.may_be_controller) return as_broker;
    found_old_controller_ = (offer_[3] & kTokensBit) == 0;
    const std::string tagged = std::string(kTokenTag) + keys.own_token;
    nonce_.replace(0, tagged.size(), tagged);
  }
  const std::string key = (used_.secret ? keys.secret : "") + TokenKey(keys.token, target_.node);
  const Transcript transcript{preamble_, offer_, nonce_, channel.binding};
  expected_mac_ = transcript.Mac(key, kAcceptingLabel);
  return nonce_ + transcript.Mac(key, kConnectingLabel);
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
    case Verdict::kNoToken:
      return absl::UnavailableError(
          "the other node accepts a broker only with the security of its inter-broker listener, "
          "and a controller only after it has connected to that controller");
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
                                                      const Keys& keys) const {
  if (proof.size() != kPeerProofBytes) return {.status = NotAHandshake()};
  if (absl::Status status = CheckChannel(policy_, used_, channel); !status.ok()) {
    return {EncodeVerdict(Verdict::kNotANode), std::move(status)};
  }
  if (policy_.uses_token) {
    GARAM_CHECK(!keys.own_token.empty(), "an empty token would admit everybody");
    const std::string token_key = TokenKey(keys.own_token, keys.own_id);
    if (auto reply = Verify(proof, channel, keys, token_key)) return *std::move(reply);
  }
  std::optional<Reply> reply = Verify(proof, channel, keys, "");
  if (!reply) {
    return {EncodeVerdict(Verdict::kWrongSecret), absl::UnauthenticatedError(kWrongSecretCause)};
  }
  absl::Status as_broker = CheckBroker(policy_, used_, channel);
  if (as_broker.ok() || keys.token_waived) return *std::move(reply);
  if (used_ == policy_.offered) return {EncodeVerdict(Verdict::kNotANode), std::move(as_broker)};
  // A controller that has just started is refused too, so this does not count as a failed login.
  return {EncodeVerdict(Verdict::kNoToken), absl::UnavailableError(as_broker.message())};
}

std::optional<AcceptingHandshake::Reply> AcceptingHandshake::Verify(
    std::string_view proof, const PeerChannel& channel, const Keys& keys,
    const std::string& token_key) const {
  const Transcript transcript{preamble_, offer_, proof.substr(0, kPeerNonceBytes), channel.binding};
  const std::string no_secret;
  for (const std::string& secret : used_.secret ? keys.secrets : std::span(&no_secret, 1)) {
    const std::string key = secret + token_key;
    if (!sasl::SecretsEqual(proof.substr(kPeerNonceBytes), transcript.Mac(key, kConnectingLabel))) {
      continue;
    }
    Reply reply{.bytes = EncodeVerdict(Verdict::kAccepted, transcript.Mac(key, kAcceptingLabel))};
    if (proof.starts_with(kTokenTag)) reply.token = proof.substr(kTokenTag.size(), kPeerTokenBytes);
    return reply;
  }
  return std::nullopt;
}

}  // namespace garam
