#include "security/sasl/scram_client.h"

#include <fmt/format.h>

#include <utility>
#include <vector>

#include "common/text/numbers.h"
#include "security/sasl/messages.h"
#include "security/sasl/scram_keys.h"
#include "security/sasl/text.h"

namespace garam::sasl {
namespace {

class ScramClient final : public ClientExchange {
 public:
  ScramClient(const ClientSettings& settings, std::string nonce)
      : mechanism_(settings.mechanism),
        password_(settings.password),
        nonce_(std::move(nonce)),
        first_bare_(fmt::format("n={},r={}", EncodeSaslName(settings.username), nonce_)) {}

  absl::StatusOr<std::optional<std::string>> Next(std::string_view server_token) override {
    if (!std::exchange(begun_, true)) return std::optional("n,," + first_bare_);
    if (SkipPrefix(server_token, "e=")) {
      return absl::UnauthenticatedError("the broker refused the login: " + Excerpt(server_token));
    }
    if (server_signature_.empty()) return Prove(server_token);
    if (!SkipPrefix(server_token, "v=") ||
        !SecretsEqual(DecodeBase64(server_token.substr(0, server_token.find(','))).value_or(""),
                      server_signature_)) {
      return absl::UnauthenticatedError(
          "the broker's SCRAM signature is wrong: it does not have this user's credential");
    }
    return std::optional<std::string>();
  }

 private:
  // r=NONCE,s=SALT,i=ITERATIONS[,KEY=VALUE…]
  absl::StatusOr<std::optional<std::string>> Prove(std::string_view challenge) {
    std::vector<std::string_view> fields = SplitAt(challenge, ',');
    int32_t iterations = 0;
    if (fields.size() < 3 || !SkipPrefix(fields[0], "r=") || !SkipPrefix(fields[1], "s=") ||
        !SkipPrefix(fields[2], "i=") || !ParseNumber(fields[2], iterations)) {
      return absl::UnauthenticatedError("the broker's SCRAM message is malformed");
    }
    const std::string salt = DecodeBase64(fields[1]).value_or("");
    if (!fields[0].starts_with(nonce_) || fields[0] == nonce_ || salt.empty()) {
      return absl::UnauthenticatedError("the broker's SCRAM message has an invalid nonce or salt");
    }
    // With few iterations a false broker could guess the password; many would stall the client.
    if (iterations < kScramIterationsMin || iterations > kScramIterationsMax) {
      return absl::UnauthenticatedError(
          fmt::format("the broker asks for {} SCRAM iterations, but the range is {} to {}",
                      iterations, kScramIterationsMin, kScramIterationsMax));
    }
    const std::string salted = SaltPassword(mechanism_, password_, salt, iterations);
    const ScramCredential credential = CredentialOf(mechanism_, salted, salt, iterations);
    const std::string unproven = fmt::format("c={},r={}", EncodeBase64("n,,"), fields[0]);
    const std::string transcript = fmt::format("{},{},{}", first_bare_, challenge, unproven);
    const std::string proof = XorBytes(ScramHmac(mechanism_, salted, "Client Key"),
                                       ScramHmac(mechanism_, credential.stored_key, transcript));
    server_signature_ = ScramHmac(mechanism_, credential.server_key, transcript);
    return std::optional(unproven + ",p=" + EncodeBase64(proof));
  }

  const Mechanism mechanism_;
  const std::string password_;
  const std::string nonce_;
  const std::string first_bare_;
  bool begun_ = false;
  std::string server_signature_;  // Empty until the proof has been sent.
};

}  // namespace

std::unique_ptr<ClientExchange> BeginScramClient(const ClientSettings& settings,
                                                 std::string nonce) {
  return std::make_unique<ScramClient>(settings, std::move(nonce));
}

}  // namespace garam::sasl
