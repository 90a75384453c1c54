// The broker's side of SCRAM (RFC 5802), without channel binding and SASLprep, as in Kafka.
#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "security/sasl/messages.h"
#include "security/sasl/scram_keys.h"
#include "security/sasl/server_exchanges.h"
#include "security/sasl/text.h"

namespace garam::sasl {
namespace {

// An exchange keeps the client's first message, so this limit bounds its memory.
constexpr size_t kScramMessageBytesMax = 4096;
constexpr char kMalformedScram[] = "the client's SCRAM message is malformed or too long";

// An unknown user gets a salt that stays the same, and fails where a wrong password does.
ScramCredential DecoyCredential(Mechanism mechanism, std::string_view user) {
  static const auto* const secret = new std::string(SecureRandomBytes(32));
  const std::string seed = HmacSha256(*secret, fmt::format("{} {}", NameOf(mechanism), user));
  return {.salt = ScramSaltOf(seed), .iterations = kScramIterationsMin};
}

bool IsScramNonce(std::string_view nonce) {
  return !nonce.empty() && std::ranges::all_of(nonce, [](char c) { return c > ' ' && c < 0x7F; });
}

class ScramServer final : public ServerExchange {
 public:
  ScramServer(Mechanism mechanism, FindScramCredential find_scram, std::string nonce)
      : mechanism_(mechanism),
        find_scram_(std::move(find_scram)),
        server_nonce_(std::move(nonce)) {}

  Step Next(std::string_view token, int64_t /*now_ms*/) override {
    if (token.size() > kScramMessageBytesMax) return Failure(kMalformedScram);
    return transcript_.empty() ? First(token) : Final(token);
  }

 private:
  // n,[a=NAME],n=NAME,r=NONCE[,KEY=VALUE…]
  Step First(std::string_view message) {
    std::string_view bare = message;
    const std::optional<std::string> authorization_id = TakeGs2Header(bare);
    std::vector<std::string_view> fields = SplitAt(bare, ',');
    if (!authorization_id || fields.size() < 2 || !SkipPrefix(fields[0], "n=") ||
        !SkipPrefix(fields[1], "r=") || !IsScramNonce(fields[1])) {
      return Failure(kMalformedScram);
    }
    user_ = DecodeSaslName(fields[0]).value_or("");
    if (user_.empty()) return Failure(kMalformedScram);
    if (std::any_of(fields.begin() + 2, fields.end(),
                    [](std::string_view field) { return LowerCase(field) == "tokenauth=true"; })) {
      return Failure("the client used a delegation token, which Garam does not support");
    }
    if (!authorization_id->empty() && *authorization_id != user_) {
      return {.response = kOtherAuthorizationId,
              .user = user_,
              .cause = "the client asked to act as " + Excerpt(*authorization_id)};
    }
    const ScramCredential decoy = DecoyCredential(mechanism_, user_);
    const std::optional<ScramCredential> found = find_scram_(mechanism_, user_);
    is_known_ = found.has_value();
    credential_ = found.value_or(decoy);
    header_ = message.substr(0, message.size() - bare.size());
    client_nonce_ = fields[1];
    std::string challenge = fmt::format("r={}{},s={},i={}", client_nonce_, server_nonce_,
                                        EncodeBase64(credential_.salt), credential_.iterations);
    transcript_ = fmt::format("{},{},", bare, challenge);
    return {.kind = Step::Kind::kChallenge, .response = std::move(challenge)};
  }

  // c=HEADER,r=NONCE[,KEY=VALUE…],p=PROOF
  Step Final(std::string_view message) {
    std::vector<std::string_view> fields = SplitAt(message, ',');
    if (fields.size() < 3 || !SkipPrefix(fields[0], "c=") || !SkipPrefix(fields[1], "r=") ||
        !SkipPrefix(fields.back(), "p=")) {
      return Failure(kMalformedScram);
    }
    const std::string proof = DecodeBase64(fields.back()).value_or("");
    if (proof.size() != ScramKeySize(mechanism_)) return Failure(kMalformedScram);
    // Some clients omit the authorization id here, and Kafka does not check the field.
    const std::string header = DecodeBase64(fields[0]).value_or("");
    if (header != header_ && header != header_.substr(0, 2) + ",") {
      return Failure("the client's two SCRAM messages have different GS2 headers");
    }
    // librdkafka before 2.6.1 repeats its own nonce before the combined nonce.
    const std::string nonce = client_nonce_ + server_nonce_;
    if (fields[1] != nonce && fields[1] != client_nonce_ + nonce) {
      return Failure("the client's final SCRAM message has the wrong nonce");
    }
    transcript_ += message.substr(0, message.rfind(','));
    const std::string client_key =
        XorBytes(proof, ScramHmac(mechanism_, credential_.stored_key, transcript_));
    const bool proven = SecretsEqual(ScramHash(mechanism_, client_key), credential_.stored_key);
    if (!is_known_) {
      return Failure(fmt::format("the user has no {} credential: create one with kafka-configs",
                                 NameOf(mechanism_)));
    }
    if (!proven) return Failure("the password is wrong");
    return {
        .kind = Step::Kind::kSuccess,
        .response = "v=" + EncodeBase64(ScramHmac(mechanism_, credential_.server_key, transcript_)),
        .user = user_};
  }

  Step Failure(std::string cause) const {
    return {
        .response = InvalidCredentialsText(mechanism_), .user = user_, .cause = std::move(cause)};
  }

  const Mechanism mechanism_;
  const FindScramCredential find_scram_;
  const std::string server_nonce_;
  std::string user_;
  bool is_known_ = false;
  ScramCredential credential_;
  std::string header_;
  std::string client_nonce_;
  std::string transcript_;  // The AuthMessage of the RFC, as far as it is known.
};

}  // namespace

std::unique_ptr<ServerExchange> BeginScramServer(Mechanism mechanism,
                                                 FindScramCredential find_scram,
                                                 std::string nonce) {
  return std::make_unique<ScramServer>(mechanism, std::move(find_scram), std::move(nonce));
}

}  // namespace garam::sasl
