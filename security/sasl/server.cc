#include "security/sasl/server.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "common/mutex.h"
#include "common/status.h"
#include "security/sasl/key_set_source.h"
#include "security/sasl/scram_keys.h"
#include "security/sasl/server_exchanges.h"
#include "security/sasl/setting_reader.h"
#include "security/sasl/text.h"

namespace garam::sasl {

struct Authenticator::State {
  ServerSettings settings;
  FindScramCredential find_scram;
  std::shared_ptr<const ClaimRules> claim_rules;  // Null without OAUTHBEARER.
  std::shared_ptr<KeySetSource> key_set;          // Null unless tokens are signed.

  Mutex users_mutex;
  std::shared_ptr<const TextMap> plain_users ABSL_GUARDED_BY(users_mutex);

  Mutex refresh_mutex;
  bool has_plain_module ABSL_GUARDED_BY(refresh_mutex) = false;
  absl::Status jaas_error ABSL_GUARDED_BY(refresh_mutex);  // The errors that were reported last.
  absl::Status key_set_error ABSL_GUARDED_BY(refresh_mutex);

  bool Enables(Mechanism mechanism) const {
    return std::ranges::contains(settings.mechanisms, mechanism);
  }
  std::shared_ptr<const TextMap> PlainUsers() {
    const MutexLock lock(users_mutex);
    return plain_users;
  }
  absl::StatusOr<std::optional<JaasModule>> ReadModule(Mechanism mechanism) const;
  absl::StatusOr<bool> LoadPlainUsers() ABSL_EXCLUSIVE_LOCKS_REQUIRED(refresh_mutex);
  absl::Status OpenPlain(std::vector<std::string>& warnings)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(refresh_mutex);
  absl::Status OpenUnsignedTokens(std::vector<std::string>& warnings);
  absl::Status OpenSignedTokens(std::vector<std::string>& warnings)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(refresh_mutex);
};

namespace {

absl::Status RequireUnsigned(const Jwt& token) {
  if (TextMember(token.header, "alg") == "none" && token.signature.empty()) return absl::OkStatus();
  return absl::UnauthenticatedError(
      "the token is signed, but the listener has no keys: set sasl.oauthbearer.jwks.endpoint.url");
}

// Collects the results of one Refresh.
struct RefreshOutcome {
  bool changed = false;
  absl::Status error;

  void Add(const absl::StatusOr<bool>& result, absl::Status& reported) {
    changed = changed || result.value_or(false);
    // A second new error waits for a later call.
    if (!result.ok() && (result.status() == reported || !error.ok())) return;
    reported = result.status();
    error.Update(result.status());
  }
};

}  // namespace

absl::StatusOr<std::optional<JaasModule>> Authenticator::State::ReadModule(
    Mechanism mechanism) const {
  std::optional<JaasSection> section;
  if (!settings.jaas.inline_modules.contains(mechanism)) {
    ASSIGN_OR_RETURN(section, ReadJaasSection(settings.jaas));
  }
  return FindJaasModule(settings.jaas, section, mechanism);
}

absl::StatusOr<bool> Authenticator::State::LoadPlainUsers() {
  ASSIGN_OR_RETURN(const std::optional<JaasModule> module, ReadModule(Mechanism::kPlain));
  // A file that is being rewritten is empty for a moment.
  if (!module && has_plain_module) {
    return InvalidSetting("there is no longer a PlainLoginModule in " +
                          JaasPlaces(settings.jaas, Mechanism::kPlain));
  }
  has_plain_module = module.has_value();
  auto users = std::make_shared<TextMap>(module ? module->OptionsWithPrefix("user_") : TextMap());
  users->insert(settings.plain_users.begin(), settings.plain_users.end());
  const std::shared_ptr<const TextMap> before = PlainUsers();
  if (before != nullptr && *before == *users) return false;
  const MutexLock lock(users_mutex);
  plain_users = std::move(users);
  return true;
}

absl::Status Authenticator::State::OpenPlain(std::vector<std::string>& warnings) {
  RETURN_IF_ERROR(LoadPlainUsers().status());
  if (!has_plain_module && PlainUsers()->empty()) {
    warnings.push_back(fmt::format(
        "PLAIN on listener {} accepts {}, because there is no PlainLoginModule in {}",
        settings.listener, settings.plain_accepts_scram_users ? "only SCRAM users" : "no users",
        JaasPlaces(settings.jaas, Mechanism::kPlain)));
  }
  return absl::OkStatus();
}

absl::Status Authenticator::State::OpenUnsignedTokens(std::vector<std::string>& warnings) {
  ASSIGN_OR_RETURN(const std::optional<JaasModule> found, ReadModule(Mechanism::kOAuthBearer));
  if (!found && !settings.oauth.unsecured_validator_named) {
    return InvalidSetting(fmt::format(
        "OAUTHBEARER on listener {} needs sasl.oauthbearer.jwks.endpoint.url or, for unsigned "
        "tokens, an OAuthBearerLoginModule; there is none in {}",
        settings.listener, JaasPlaces(settings.jaas, Mechanism::kOAuthBearer)));
  }
  const auto option = [&found](std::string_view name) {
    return found ? found->Option(name) : std::nullopt;
  };
  const SettingReader options(option);
  ASSIGN_OR_RETURN(const int64_t skew_ms,
                   options.Number("unsecuredValidatorAllowableClockSkewMs", 0, 0));
  claim_rules = std::make_shared<ClaimRules>(
      ClaimRules{.subject_claim = options.Text("unsecuredValidatorPrincipalClaimName", "sub"),
                 .clock_skew_ms = skew_ms,
                 .scope_claim = options.Text("unsecuredValidatorScopeClaimName", "scope"),
                 .scopes = SplitList(options.Text("unsecuredValidatorRequiredScope"), ' ')});
  warnings.push_back(fmt::format(
      "listener {} accepts unsigned OAUTHBEARER tokens, so any client can log in as any user; for "
      "production, set sasl.oauthbearer.jwks.endpoint.url",
      settings.listener));
  return absl::OkStatus();
}

absl::Status Authenticator::State::OpenSignedTokens(std::vector<std::string>& warnings) {
  const OAuthServerSettings& oauth = settings.oauth;
  claim_rules = std::make_shared<ClaimRules>(ClaimRules{.subject_claim = oauth.subject_claim,
                                                        .clock_skew_ms = oauth.clock_skew_ms,
                                                        .issue_time_required = true,
                                                        .issuer = oauth.issuer,
                                                        .audiences = oauth.audiences});
  ASSIGN_OR_RETURN(const Url url, ParseUrl(oauth.jwks_url));
  tls::Settings tls;
  if (url.scheme == Url::Scheme::kHttps) {
    ASSIGN_OR_RETURN(const std::optional<JaasModule> module, ReadModule(Mechanism::kOAuthBearer));
    ASSIGN_OR_RETURN(
        tls, ProviderTlsSettings(module.value_or(JaasModule()), settings.jaas.system_properties));
  } else if (url.scheme == Url::Scheme::kHttp) {
    warnings.push_back(fmt::format(
        "listener {} reads its key set from {} without TLS, so anybody who can alter that traffic "
        "can log in as any user",
        settings.listener, url.Describe()));
  }
  key_set = std::make_shared<KeySetSource>(url, std::move(tls), oauth);
  key_set_error = key_set->Load().status();
  if (!absl::IsUnavailable(key_set_error)) return key_set_error;
  warnings.push_back(
      fmt::format("listener {} refuses OAUTHBEARER tokens until it has a key set, and retries: {}",
                  settings.listener, std::string(key_set_error.message())));
  return absl::OkStatus();
}

absl::StatusOr<std::shared_ptr<Authenticator>> Authenticator::Open(
    ServerSettings settings, FindScramCredential find_scram, std::vector<std::string>& warnings) {
  warnings.insert(warnings.end(), settings.warnings.begin(), settings.warnings.end());
  auto state = std::make_unique<State>();
  state->settings = std::move(settings);
  state->find_scram = std::move(find_scram);
  MutexLock lock(state->refresh_mutex);
  if (state->Enables(Mechanism::kPlain)) RETURN_IF_ERROR(state->OpenPlain(warnings));
  if (state->Enables(Mechanism::kOAuthBearer)) {
    RETURN_IF_ERROR(state->settings.oauth.jwks_url.empty() ? state->OpenUnsignedTokens(warnings)
                                                           : state->OpenSignedTokens(warnings));
  }
  lock.Unlock();
  return std::make_shared<Authenticator>(std::move(state));
}

Authenticator::Authenticator(std::unique_ptr<State> state) : state_(std::move(state)) {}
Authenticator::~Authenticator() = default;

const std::vector<Mechanism>& Authenticator::mechanisms() const {
  return state_->settings.mechanisms;
}

std::unique_ptr<ServerExchange> Authenticator::Begin(Mechanism mechanism) const {
  GARAM_CHECK(state_->Enables(mechanism), "{}", NameOf(mechanism));
  if (IsScram(mechanism)) return BeginScramServer(mechanism, state_->find_scram, NewScramSalt());
  if (mechanism == Mechanism::kPlain) {
    return BeginPlainServer(state_->PlainUsers(), state_->settings.plain_accepts_scram_users
                                                      ? state_->find_scram
                                                      : nullptr);
  }
  if (state_->key_set == nullptr) return BeginBearerServer(state_->claim_rules, &RequireUnsigned);
  return BeginBearerServer(state_->claim_rules, [keys = state_->key_set](const Jwt& token) {
    return keys->Verify(token);
  });
}

absl::StatusOr<bool> Authenticator::Refresh(int64_t now_ms) {
  const MutexLock lock(state_->refresh_mutex);
  RefreshOutcome outcome;
  if (state_->Enables(Mechanism::kPlain)) outcome.Add(state_->LoadPlainUsers(), state_->jaas_error);
  if (state_->key_set != nullptr && state_->key_set->TakeDue(now_ms)) {
    outcome.Add(state_->key_set->Load(), state_->key_set_error);
  }
  RETURN_IF_ERROR(outcome.error);
  return outcome.changed;
}

}  // namespace garam::sasl
