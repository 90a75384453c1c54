#include "security/sasl/server_settings.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "common/status.h"
#include "security/sasl/setting_reader.h"
#include "security/sasl/text.h"
#include "security/sasl/url.h"

namespace garam::sasl {
namespace {

constexpr std::string_view kServerHandlerKey = "sasl.server.callback.handler.class";
constexpr std::string_view kSignedValidator = "OAuthBearerValidatorCallbackHandler";
constexpr std::string_view kUnsignedValidator = "OAuthBearerUnsecuredValidatorCallbackHandler";
constexpr std::string_view kJwtValidatorKey = "sasl.oauthbearer.jwt.validator.class";
constexpr std::string_view kJwksUrlKey = "sasl.oauthbearer.jwks.endpoint.url";

absl::Status ReadMechanisms(const SettingReader& keys, ServerSettings& settings) {
  constexpr std::string_view kKey = "sasl.enabled.mechanisms";
  constexpr std::string_view kChoice = "PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 and OAUTHBEARER";
  for (const std::string& name : SplitList(keys.Text(kKey), ',')) {
    const std::optional<Mechanism> mechanism = MechanismNamed(name);
    if (name == "GSSAPI") {
      settings.warnings.push_back(fmt::format(
          "listener {} does not offer GSSAPI (Kerberos), which Garam does not support: remove it "
          "from {}",
          settings.listener, kKey));
    } else if (!mechanism) {
      return keys.Invalid(kKey, fmt::format("{} is not among {}", Excerpt(name), kChoice));
    } else if (!std::ranges::contains(settings.mechanisms, *mechanism)) {
      settings.mechanisms.push_back(*mechanism);
    }
  }
  if (!settings.mechanisms.empty()) return absl::OkStatus();
  return keys.Invalid(
      kKey,
      fmt::format("listener {} has only GSSAPI (Kerberos), which is Kafka's default and which "
                  "Garam does not support; set the key to one or more of {}",
                  settings.listener, kChoice));
}

// Returns the name of the server callback handler.
absl::StatusOr<std::string> ReadHandlers(const SettingReader& keys) {
  RETURN_IF_ERROR(keys.KafkaClass("sasl.login.callback.handler.class",
                                  {"OAuthBearerLoginCallbackHandler",
                                   "OAuthBearerUnsecuredLoginCallbackHandler"})
                      .status());
  return keys.KafkaClass(kServerHandlerKey,
                         {"PlainServerCallbackHandler", "ScramServerCallbackHandler",
                          kSignedValidator, kUnsignedValidator});
}

// `claim` is "issuer" or "audience".
absl::Status RequireExpectation(const SettingReader& keys, std::string_view claim, bool is_set) {
  const std::string waiver = fmt::format("sasl.oauthbearer.allow.unverified.{}", claim);
  ASSIGN_OR_RETURN(const bool waived, keys.Flag(waiver));
  if (is_set || waived) return absl::OkStatus();
  return keys.Invalid(kJwksUrlKey, fmt::format("also set sasl.oauthbearer.expected.{0}, or accept "
                                               "tokens of any {0} with {1}=true",
                                               claim, waiver));
}

absl::Status ReadSignedTokenKeys(const SettingReader& keys, OAuthServerSettings& oauth) {
  if (const absl::StatusOr<Url> url = ParseUrl(oauth.jwks_url); !url.ok()) {
    return keys.Invalid(kJwksUrlKey, std::string(url.status().message()));
  }
  RETURN_IF_ERROR(RequireExpectation(keys, "issuer", !oauth.issuer.empty()));
  RETURN_IF_ERROR(RequireExpectation(keys, "audience", !oauth.audiences.empty()));
  RETURN_IF_ERROR(
      keys.KafkaClass(kJwtValidatorKey, {"DefaultJwtValidator", "BrokerJwtValidator"}).status());
  oauth.subject_claim = keys.Text("sasl.oauthbearer.sub.claim.name", oauth.subject_claim);
  ASSIGN_OR_RETURN(const int64_t skew_s, keys.Number("sasl.oauthbearer.clock.skew.seconds",
                                                     oauth.clock_skew_ms / 1000, 0));
  oauth.clock_skew_ms = skew_s * 1000;
  ASSIGN_OR_RETURN(oauth.refresh_ms,
                   keys.Number("sasl.oauthbearer.jwks.endpoint.refresh.ms", oauth.refresh_ms, 0));
  ASSIGN_OR_RETURN(
      oauth.retry_backoff_ms,
      keys.Number("sasl.oauthbearer.jwks.endpoint.retry.backoff.ms", oauth.retry_backoff_ms, 0));
  ASSIGN_OR_RETURN(oauth.retry_backoff_max_ms,
                   keys.Number("sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms",
                               oauth.retry_backoff_max_ms, 0));
  return absl::OkStatus();
}

// Unless the validator of unsigned tokens is named, any key of signed tokens requires signatures.
absl::StatusOr<OAuthServerSettings> ReadOAuthKeys(const SettingReader& keys,
                                                  std::string_view handler) {
  if (handler == kUnsignedValidator) return OAuthServerSettings{.unsecured_validator_named = true};
  OAuthServerSettings oauth{
      .jwks_url = keys.Text(kJwksUrlKey),
      .issuer = keys.Text("sasl.oauthbearer.expected.issuer"),
      .audiences = SplitList(keys.Text("sasl.oauthbearer.expected.audience"), ',')};
  if (!oauth.jwks_url.empty()) {
    RETURN_IF_ERROR(ReadSignedTokenKeys(keys, oauth));
  } else if (handler == kSignedValidator || !oauth.issuer.empty() || !oauth.audiences.empty() ||
             !keys.Text(kJwtValidatorKey).empty()) {
    return keys.Invalid(kJwksUrlKey,
                        "OAUTHBEARER needs the URL of the identity provider's key set to verify "
                        "the signature, issuer and audience of a token");
  }
  return oauth;
}

}  // namespace

absl::StatusOr<ServerSettings> ServerSettingsOf(std::string_view listener, PropertyLookup lookup,
                                                std::string_view java_options) {
  ServerSettings settings{.listener = std::string(listener)};
  const std::string prefix = fmt::format("listener.name.{}.", LowerCase(listener));
  const SettingReader listener_keys(lookup, {prefix, ""});
  RETURN_IF_ERROR(ReadMechanisms(listener_keys, settings));
  ASSIGN_OR_RETURN(settings.jaas, ListenerJaasOf(listener, lookup, java_options));
  if (!listener_keys.Text("sasl.jaas.config").empty()) {
    settings.warnings.push_back(fmt::format(
        "listener {} ignores sasl.jaas.config without a mechanism, as Kafka does: name the key "
        "{}{}.sasl.jaas.config",
        listener, prefix, LowerCase(NameOf(settings.mechanisms.front()))));
  }
  for (const Mechanism mechanism : settings.mechanisms) {
    const SettingReader keys(lookup, {prefix + LowerCase(NameOf(mechanism)) + ".", prefix, ""});
    ASSIGN_OR_RETURN(const std::string handler, ReadHandlers(keys));
    if (mechanism == Mechanism::kPlain && !keys.Text(kPlainScramUsersKey).empty()) {
      ASSIGN_OR_RETURN(settings.plain_accepts_scram_users, keys.Flag(kPlainScramUsersKey));
    }
    if (mechanism != Mechanism::kOAuthBearer) continue;
    ASSIGN_OR_RETURN(settings.oauth, ReadOAuthKeys(keys, handler));
  }
  return settings;
}

}  // namespace garam::sasl
