#include "security/sasl/client.h"

#include <fmt/format.h>

#include <utility>
#include <vector>

#include "common/status.h"
#include "common/text/text_file.h"
#include "security/sasl/messages.h"
#include "security/sasl/scram_client.h"
#include "security/sasl/scram_keys.h"
#include "security/sasl/setting_reader.h"
#include "security/sasl/text.h"
#include "security/sasl/token_sources.h"

namespace garam::sasl {
namespace {

// PLAIN and OAUTHBEARER: the client sends one message, and an empty response means success.
class OneMessageClient final : public ClientExchange {
 public:
  OneMessageClient(Mechanism mechanism, std::string message)
      : acknowledges_error_(mechanism == Mechanism::kOAuthBearer), message_(std::move(message)) {}

  absl::StatusOr<std::optional<std::string>> Next(std::string_view server_token) override {
    if (!message_.empty()) return std::optional(std::exchange(message_, {}));
    if (error_.empty()) {
      if (server_token.empty()) return std::optional<std::string>();
      error_ = Excerpt(server_token);
      if (acknowledges_error_) return std::optional(std::string(1, kBearerSeparator));
    }
    return absl::UnauthenticatedError("the broker refused the login: " + error_);
  }

 private:
  const bool acknowledges_error_;
  std::string message_;
  std::string error_;
};

absl::StatusOr<Mechanism> ClientMechanismOf(const SettingReader& keys) {
  const std::string name = keys.Text("sasl.mechanism", keys.Text("sasl.mechanisms", "GSSAPI"));
  if (const std::optional<Mechanism> mechanism = MechanismNamed(name)) return *mechanism;
  return InvalidSetting(fmt::format(
      "sasl.mechanism: {} is not supported; set the key to PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or "
      "OAUTHBEARER",
      name == "GSSAPI" ? "GSSAPI (Kerberos), which is Kafka's default," : Excerpt(name)));
}

// Returns a module without options if there is no JAAS configuration.
absl::StatusOr<JaasModule> ClientModuleOf(PropertyLookup lookup, const TextMap& system_properties,
                                          Mechanism mechanism) {
  if (const std::string text = lookup("sasl.jaas.config").value_or(""); !Trimmed(text).empty()) {
    absl::StatusOr<JaasModule> module = ParseJaasModule(text);
    if (!module.ok()) return ErrorAt("sasl.jaas.config: ", module.status());
    return module;
  }
  if (const std::string username = lookup("sasl.username").value_or(""); !username.empty()) {
    return JaasModule{
        .options = {{"username", username}, {"password", lookup("sasl.password").value_or("")}}};
  }
  ASSIGN_OR_RETURN(const std::vector<JaasSection> sections, ReadJaasFile(system_properties));
  for (const JaasSection& section : sections) {
    if (section.name != "KafkaClient" || section.modules.empty()) continue;
    return section.ModuleFor(mechanism).value_or(section.modules.front());
  }
  return JaasModule();
}

std::string BearerMessageOf(const BearerToken& token) {
  std::string message = fmt::format("n,,{0}auth=Bearer {1}{0}", kBearerSeparator, token.value);
  for (const auto& [name, value] : token.extensions) {
    message += fmt::format("{}={}{}", name, value, kBearerSeparator);
  }
  return message + kBearerSeparator;
}

}  // namespace

absl::StatusOr<ClientSettings> ClientSettingsOf(PropertyLookup lookup,
                                                std::string_view java_options) {
  const SettingReader keys(lookup);
  const TextMap system_properties = SystemPropertiesOf(java_options);
  ClientSettings settings;
  ASSIGN_OR_RETURN(settings.mechanism, ClientMechanismOf(keys));
  RETURN_IF_ERROR(
      keys.KafkaClass("sasl.client.callback.handler.class",
                      {"SaslClientCallbackHandler", "OAuthBearerSaslClientCallbackHandler"})
          .status());
  ASSIGN_OR_RETURN(const JaasModule module,
                   ClientModuleOf(lookup, system_properties, settings.mechanism));
  if (settings.mechanism == Mechanism::kOAuthBearer) {
    ASSIGN_OR_RETURN(settings.tokens, TokenSourceOf(keys, module, system_properties));
    return settings;
  }
  if (LowerCase(module.Option("tokenauth").value_or("")) == "true") {
    return InvalidSetting("tokenauth=true: Garam does not support delegation tokens");
  }
  settings.username = module.Option("username").value_or("");
  settings.password = module.Option("password").value_or("");
  if (settings.username.empty() || settings.password.empty()) {
    return InvalidSetting(fmt::format(
        "{} needs a user name and a password, from sasl.jaas.config={} required username=\"NAME\" "
        "password=\"TEXT\"; or from the section KafkaClient of the file that "
        "-Djava.security.auth.login.config in KAFKA_OPTS names",
        NameOf(settings.mechanism), LoginModuleOf(settings.mechanism)));
  }
  return settings;
}

absl::StatusOr<BearerToken> ObtainToken(const ClientSettings& settings, int64_t now_ms) {
  if (settings.tokens == nullptr) return InvalidSetting("OAUTHBEARER has no source of tokens");
  return settings.tokens->Obtain(now_ms);
}

absl::StatusOr<std::unique_ptr<ClientExchange>> BeginLogin(const ClientSettings& settings,
                                                           int64_t now_ms) {
  if (IsScram(settings.mechanism)) return BeginScramClient(settings, NewScramSalt());
  std::string message = '\0' + settings.username + '\0' + settings.password;
  if (settings.mechanism == Mechanism::kOAuthBearer) {
    ASSIGN_OR_RETURN(const BearerToken token, ObtainToken(settings, now_ms));
    message = BearerMessageOf(token);
  }
  return std::make_unique<OneMessageClient>(settings.mechanism, std::move(message));
}

}  // namespace garam::sasl
