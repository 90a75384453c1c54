// The broker's side of PLAIN (RFC 4616).
#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "common/text/utf8_prefix.h"
#include "security/sasl/scram_keys.h"
#include "security/sasl/server_exchanges.h"
#include "security/sasl/text.h"

namespace garam::sasl {
namespace {

class PlainServer final : public ServerExchange {
 public:
  PlainServer(std::shared_ptr<const TextMap> users, FindScramCredential find_scram)
      : users_(std::move(users)), find_scram_(std::move(find_scram)) {}

  Step Next(std::string_view token, int64_t /*now_ms*/) override {
    if (const auto count = std::ranges::count(token, '\0') + 1; count != 3) {
      return {.response = fmt::format("Invalid SASL/PLAIN response: expected 3 tokens, got {}",
                                      std::min<int64_t>(count, 4)),
              .cause = "the client's PLAIN message is malformed"};
    }
    const std::vector<std::string_view> fields = SplitAt(token, '\0');
    const std::string_view authorization_id = fields[0];
    const std::string_view user = fields[1];
    const std::string_view password = fields[2];
    if (user.empty()) return Failure(user, "username not specified", "the user name is empty");
    if (password.empty()) return Failure(user, "password not specified", "the password is empty");
    if (std::string cause = Refusal(user, password); !cause.empty()) {
      return Failure(user, "Invalid username or password", std::move(cause));
    }
    if (!authorization_id.empty() && authorization_id != user) {
      return {.response = kOtherAuthorizationId,
              .user = std::string(user),
              .cause = "the client asked to act as " + Excerpt(authorization_id)};
    }
    return {.kind = Step::Kind::kSuccess, .user = std::string(user)};
  }

 private:
  static Step Failure(std::string_view user, std::string_view message, std::string cause) {
    constexpr size_t kClaimedNameBytesMax = 1024;
    return {.response = fmt::format("Authentication failed: {}", message),
            .user = std::string(Utf8Prefix(user, kClaimedNameBytesMax)),
            .cause = std::move(cause)};
  }

  // Returns the cause of a refusal, or an empty string. If SCRAM users are accepted, every refusal
  // hashes the password once for each mechanism, so that its duration does not reveal whether the
  // user exists.
  std::string Refusal(std::string_view user, std::string_view password) const {
    const auto listed = users_->find(user);
    const bool is_listed = listed != users_->end();
    if (SecretsEqual(password, is_listed ? listed->second : std::string()) && is_listed) return "";
    if (find_scram_ == nullptr) {
      if (is_listed) return "the password is wrong";
      return fmt::format("the user is not in the listener's JAAS configuration, and {} is false",
                         kPlainScramUsersKey);
    }
    bool is_known = is_listed;
    for (const Mechanism mechanism : {Mechanism::kScramSha256, Mechanism::kScramSha512}) {
      const std::optional<ScramCredential> found = find_scram_(mechanism, user);
      const bool applies = found && !is_listed && found->iterations >= kScramIterationsMin &&
                           found->iterations <= kScramIterationsMax;
      const ScramCredential stored =
          applies ? *found : ScramCredential{.salt = "none", .iterations = kScramIterationsMin};
      const std::string salted = SaltPassword(mechanism, password, stored.salt, stored.iterations);
      const ScramCredential given = CredentialOf(mechanism, salted, stored.salt, stored.iterations);
      if (SecretsEqual(given.stored_key, stored.stored_key) && applies) return "";
      is_known = is_known || applies;
    }
    return is_known ? "the password is wrong"
                    : "the user is unknown: create it with kafka-configs, or add user_NAME to the "
                      "listener's JAAS configuration";
  }

  const std::shared_ptr<const TextMap> users_;
  const FindScramCredential find_scram_;
};

}  // namespace

std::unique_ptr<ServerExchange> BeginPlainServer(std::shared_ptr<const TextMap> users,
                                                 FindScramCredential find_scram) {
  return std::make_unique<PlainServer>(std::move(users), std::move(find_scram));
}

}  // namespace garam::sasl
