// A listener and a client with settings from maps, and logins between them.
#pragma once

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <fstream>
#include <memory>
#include <optional>
#include <ostream>
#include <string>
#include <string_view>
#include <vector>

#include "common/testing/status_matchers.h"
#include "security/sasl/client.h"
#include "security/sasl/server.h"
#include "tests/unit/storage/temporary_folder.h"

namespace garam::sasl {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

inline constexpr int64_t kNowS = 1'700'000'000;
inline constexpr int64_t kNowMs = kNowS * 1000;

inline void PrintTo(const Step& step, std::ostream* out) {
  *out << fmt::format("step of kind {} for '{}', with the cause '{}'", static_cast<int>(step.kind),
                      step.user, step.cause);
}

MATCHER_P(FailsSaying, text, "") {
  *result_listener << "the status is " << StatusIn(arg);
  return !StatusIn(arg).ok() &&
         ::testing::Value(std::string(StatusIn(arg).message()), HasSubstr(text));
}

MATCHER_P(LogsIn, user, "") { return arg.kind == Step::Kind::kSuccess && arg.user == user; }

MATCHER_P(IsRefused, cause, "") {
  return arg.kind == Step::Kind::kFailure && ::testing::Value(arg.cause, HasSubstr(cause));
}

inline auto LookupIn(const TextMap& keys) {
  return [&keys](std::string_view key) {
    const auto found = keys.find(key);
    return found == keys.end() ? std::nullopt : std::optional(found->second);
  };
}

inline std::string ModuleText(Mechanism mechanism, std::string_view options) {
  return fmt::format("{} required {};", LoginModuleOf(mechanism), options);
}

class SaslFixture : public ::testing::Test {
 protected:
  // Returns the path.
  std::string WriteFile(const std::string& name, std::string_view text) {
    const std::string path = directory_.path() + "/" + name;
    std::ofstream(path) << text;
    return path;
  }

  void WriteJaasFile(std::string_view text) {
    java_options_ = "-Xmx1g -Djava.security.auth.login.config=" + WriteFile("jaas.conf", text);
  }

  absl::StatusOr<ServerSettings> Settings() {
    return ServerSettingsOf("OUT", LookupIn(keys_), java_options_);
  }

  absl::Status Open(const TextMap& plain_users = {}) {
    ASSIGN_OR_RETURN(ServerSettings settings, Settings());
    settings.plain_users = plain_users;
    ASSIGN_OR_RETURN(listener_, Authenticator::Open(settings, FindScram(), warnings_));
    return absl::OkStatus();
  }

  FindScramCredential FindScram() {
    return [this](Mechanism mechanism, std::string_view name) -> std::optional<ScramCredential> {
      ++scram_lookups_;
      for (const ScramUser& user : scram_users_) {
        if (user.mechanism == mechanism && user.name == name) return user.credential;
      }
      return std::nullopt;
    };
  }

  absl::StatusOr<ClientSettings> Client(const TextMap& keys) {
    return ClientSettingsOf(LookupIn(keys), java_options_);
  }

  // Returns the server's last step. After a success, the client must accept the server too.
  Step LogIn(const ClientSettings& settings, int64_t now_ms = kNowMs) {
    const auto client = BeginLogin(settings, now_ms);
    if (!client.ok()) return {.cause = "client: " + client.status().ToString()};
    const std::unique_ptr<ServerExchange> server = listener_->Begin(settings.mechanism);
    Step step{.kind = Step::Kind::kChallenge};
    while (step.kind != Step::Kind::kFailure) {
      const absl::StatusOr<std::optional<std::string>> token = (*client)->Next(step.response);
      if (!token.ok()) return {.cause = "client: " + token.status().ToString()};
      EXPECT_EQ(token->has_value(), step.kind == Step::Kind::kChallenge);
      if (!token->has_value() || step.kind == Step::Kind::kSuccess) break;
      step = server->Next(**token, now_ms);
    }
    return step;
  }

  Step LogInPlain(const std::string& user, const std::string& password) {
    return LogIn({.mechanism = Mechanism::kPlain, .username = user, .password = password});
  }

  storage::TemporaryFolder directory_;
  TextMap keys_;
  std::string java_options_;
  std::vector<ScramUser> scram_users_;
  int scram_lookups_ = 0;
  std::vector<std::string> warnings_;
  std::shared_ptr<Authenticator> listener_;
};

}  // namespace garam::sasl
