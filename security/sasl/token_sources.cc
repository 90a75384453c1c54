#include "security/sasl/token_sources.h"

#include <fmt/format.h>

#include <atomic>
#include <boost/json/value.hpp>
#include <chrono>
#include <cmath>
#include <future>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/numbers.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "common/status.h"
#include "common/text/text_file.h"
#include "security/sasl/http_client.h"
#include "security/sasl/jwt.h"
#include "security/sasl/messages.h"
#include "security/sasl/text.h"

namespace garam::sasl {
namespace {

constexpr std::string_view kTokenUrlKey = "sasl.oauthbearer.token.endpoint.url";
constexpr char kTokenOutagePayload[] = "garam/token-outage";
// A token that expires sooner might reach the broker too late, which would end the client.
constexpr int64_t kCachedTokenLifetimeMinMs = 1000;
// After a request has taken this long, logins continue with the cached token.
constexpr Millis kTokenRefreshWait{500};

// The settings that turn the text of a token into a BearerToken.
struct TokenReader {
  std::string subject_claim;
  TextMap extensions;

  // Only a JWT is accepted, so a wrong path cannot send the contents of another file to a broker.
  absl::StatusOr<BearerToken> Read(std::string_view text) const {
    ASSIGN_OR_RETURN(const Jwt token, ParseJwt(Trimmed(text)));
    ASSIGN_OR_RETURN(std::string principal, SubjectOf(token, subject_claim));
    ASSIGN_OR_RETURN(const int64_t expires_at_ms, TimeOf(token, "exp"));
    return BearerToken{token.text, std::move(principal), expires_at_ms, extensions};
  }
};

class UnsignedTokens final : public TokenSource {
 public:
  UnsignedTokens(TokenReader reader, boost::json::object claims, int64_t lifetime_s)
      : reader_(std::move(reader)), claims_(std::move(claims)), lifetime_s_(lifetime_s) {}

  absl::StatusOr<BearerToken> Obtain(int64_t now_ms) override {
    boost::json::object claims = claims_;
    claims["iat"] = now_ms / 1000;
    claims["exp"] = (now_ms + 999) / 1000 + lifetime_s_;
    return reader_.Read(EncodeUnsignedJwt(claims));
  }

 private:
  const TokenReader reader_;
  const boost::json::object claims_;
  const int64_t lifetime_s_;
};

class FileTokens final : public TokenSource {
 public:
  FileTokens(TokenReader reader, std::string path)
      : reader_(std::move(reader)), path_(std::move(path)) {}

  absl::StatusOr<BearerToken> Obtain(int64_t /*now_ms*/) override {
    absl::StatusOr<BearerToken> token = ReadFile();
    if (token.ok()) has_supplied_ = true;
    if (token.ok() || !has_supplied_) return token;
    return AsTokenOutage(token.status());  // Another process may be replacing the file.
  }

 private:
  absl::StatusOr<BearerToken> ReadFile() const {
    ASSIGN_OR_RETURN(const std::string text, ReadTextFile(path_));
    absl::StatusOr<BearerToken> token = reader_.Read(text);
    if (token.ok()) return token;
    return InvalidSetting(fmt::format("{}: {}", path_, std::string(token.status().message())));
  }

  const TokenReader reader_;
  const std::string path_;
  std::atomic<bool> has_supplied_ = false;
};

class EndpointTokens final : public TokenSource {
 public:
  EndpointTokens(TokenReader reader, ProviderRequest request)
      : reader_(std::move(reader)), request_(std::move(request)) {}

  absl::StatusOr<BearerToken> Obtain(int64_t now_ms) override {
    const Moment begin{SystemClock().Mono(), now_ms};
    MutexLock lock(mutex_);
    if (token_ && now_ms < reuse_until_ms_) return *token_;
    if (!refresh_.valid() || refresh_.wait_for(Duration()) == std::future_status::ready) {
      refresh_ = std::async(std::launch::async, [this, begin] { return Refresh(begin); });
      wait_until_ = begin.mono + kTokenRefreshWait;
    }
    const std::shared_future<absl::Status> refresh = refresh_;
    const MonoTime wait_until = wait_until_;
    lock.Unlock();
    refresh.wait_until(wait_until);
    lock.Lock();
    if (HasUsableToken(CurrentMs(begin))) return *token_;
    lock.Unlock();
    RETURN_IF_ERROR(refresh.get());
    lock.Lock();
    return *token_;
  }

 private:
  // The current time on the wall clock that `earlier` was read from.
  static int64_t CurrentMs(Moment earlier) {
    return earlier.wall_ms + std::chrono::ceil<Millis>(SystemClock().Mono() - earlier.mono).count();
  }

  bool HasUsableToken(int64_t now_ms) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return token_ && token_->expires_at_ms >= now_ms + kCachedTokenLifetimeMinMs;
  }

  absl::Status Refresh(Moment begin) {
    const absl::StatusOr<BearerToken> fresh = Request();
    const int64_t now_ms = fresh.ok() ? begin.wall_ms : CurrentMs(begin);
    const MutexLock lock(mutex_);
    if (fresh.ok()) token_ = *fresh;
    if (fresh.ok() || HasUsableToken(now_ms)) {
      reuse_until_ms_ = now_ms + (token_->expires_at_ms - now_ms) / 2;
    }
    const bool is_outage = token_ && absl::IsUnavailable(fresh.status());
    return is_outage ? AsTokenOutage(fresh.status()) : fresh.status();
  }

  absl::StatusOr<BearerToken> Request() const {
    ASSIGN_OR_RETURN(const ProviderResponse response, AskProvider(request_));
    const boost::json::object body = ParseJsonObject(response.body).value_or(boost::json::object());
    const std::string endpoint = "the token endpoint " + request_.url.Describe();
    if (response.status != 200 && response.status != 201) {
      const std::string reason(
          Trimmed(TextMember(body, "error") + " " + TextMember(body, "error_description")));
      const bool is_busy =
          response.status >= 500 || response.status == 408 || response.status == 429;
      return absl::Status(
          is_busy ? absl::StatusCode::kUnavailable : absl::StatusCode::kUnauthenticated,
          fmt::format("{} responded with HTTP status {}{}", endpoint, response.status,
                      reason.empty() ? "" : ": " + Excerpt(reason)));
    }
    absl::StatusOr<BearerToken> token =
        reader_.Read(TextMember(body, body.contains("access_token") ? "access_token" : "id_token"));
    if (token.ok()) return token;
    return absl::UnauthenticatedError(
        fmt::format("{}: {}", endpoint, std::string(token.status().message())));
  }

  const TokenReader reader_;
  const ProviderRequest request_;
  Mutex mutex_;
  std::optional<BearerToken> token_ ABSL_GUARDED_BY(mutex_);
  int64_t reuse_until_ms_ ABSL_GUARDED_BY(mutex_) = 0;
  MonoTime wait_until_ ABSL_GUARDED_BY(mutex_);
  // The last member, because its destructor waits for the thread that uses the others.
  std::shared_future<absl::Status> refresh_ ABSL_GUARDED_BY(mutex_);
};

absl::StatusOr<TextMap> BearerExtensionsOf(const JaasModule& module, std::string_view prefix) {
  TextMap extensions = module.OptionsWithPrefix(prefix);
  for (const auto& [name, value] : extensions) {
    if (name == "auth" || !IsBearerField(name, value)) {
      return InvalidSetting(fmt::format(
          "the SASL extension {} needs a name of letters other than 'auth', and an ASCII value",
          Excerpt(name)));
    }
  }
  return extensions;
}

absl::StatusOr<boost::json::object> UnsignedClaimsOf(const JaasModule& module) {
  boost::json::object claims;
  for (const auto& [name, value] : module.OptionsWithPrefix("unsecuredLoginStringClaim_")) {
    claims[name] = value;
  }
  for (const auto& [name, value] : module.OptionsWithPrefix("unsecuredLoginNumberClaim_")) {
    double number = 0;
    if (!absl::SimpleAtod(value, &number) || !std::isfinite(number)) {
      return InvalidSetting(fmt::format("the claim {} must be a number", Excerpt(name)));
    }
    claims[name] = number;
  }
  for (const auto& [name, value] : module.OptionsWithPrefix("unsecuredLoginListClaim_")) {
    boost::json::array& items = claims[name].emplace_array();
    if (value.size() < 2) continue;
    // The first character is the separator.
    for (const std::string_view item : SplitAt(std::string_view(value).substr(1), value[0])) {
      items.emplace_back(item);
    }
  }
  if (claims.contains("iat") || claims.contains("exp")) {
    return InvalidSetting(
        "the claims iat and exp cannot be set: use unsecuredLoginLifetimeSeconds");
  }
  return claims;
}

absl::StatusOr<std::shared_ptr<TokenSource>> UnsignedTokensOf(const JaasModule& module) {
  const auto option = [&module](std::string_view name) { return module.Option(name); };
  const SettingReader options(option);
  const std::string subject_claim = options.Text("unsecuredLoginPrincipalClaimName", "sub");
  ASSIGN_OR_RETURN(TextMap extensions, BearerExtensionsOf(module, "unsecuredLoginExtension_"));
  ASSIGN_OR_RETURN(boost::json::object claims, UnsignedClaimsOf(module));
  ASSIGN_OR_RETURN(const int64_t lifetime_s,
                   options.Number("unsecuredLoginLifetimeSeconds", 3600, 0));
  if (TextMember(claims, subject_claim).empty()) {
    return InvalidSetting(
        fmt::format("OAUTHBEARER needs {} or, for an unsigned token, sasl.jaas.config={} required "
                    "unsecuredLoginStringClaim_{}=\"NAME\";",
                    kTokenUrlKey, LoginModuleOf(Mechanism::kOAuthBearer), subject_claim));
  }
  return std::make_shared<UnsignedTokens>(TokenReader{subject_claim, std::move(extensions)},
                                          std::move(claims), lifetime_s);
}

absl::StatusOr<ProviderRequest> TokenRequestOf(const SettingReader& keys,
                                               const JaasModule& module) {
  // Kafka's key, then librdkafka's key, then the JAAS option.
  const auto credential = [&](const std::string& name, std::string_view option) {
    return keys.Text("sasl.oauthbearer.client.credentials." + name,
                     keys.Text("sasl.oauthbearer." + name, module.Option(option).value_or("")));
  };
  std::string id = credential("client.id", "clientId");
  std::string secret = credential("client.secret", "clientSecret");
  if (id.empty() || secret.empty()) {
    return keys.Invalid(kTokenUrlKey,
                        "also set sasl.oauthbearer.client.credentials.client.id and client.secret, "
                        "or the JAAS options clientId and clientSecret");
  }
  ASSIGN_OR_RETURN(const bool encoded, keys.Flag("sasl.oauthbearer.header.urlencode"));
  if (encoded) {
    id = FormEncoded(id);
    secret = FormEncoded(secret);
  }
  ASSIGN_OR_RETURN(const int64_t connect_ms, keys.Number("sasl.login.connect.timeout.ms", 5000, 1));
  ASSIGN_OR_RETURN(const int64_t read_ms, keys.Number("sasl.login.read.timeout.ms", 10'000, 1));
  const std::string scope =
      keys.Text("sasl.oauthbearer.scope", module.Option("scope").value_or(""));
  return ProviderRequest{.timeout = BoundedMillis(connect_ms + read_ms),
                         .authorization = "Basic " + EncodeBase64(id + ":" + secret),
                         .form = "grant_type=client_credentials" +
                                 (scope.empty() ? "" : "&scope=" + FormEncoded(scope))};
}

}  // namespace

absl::StatusOr<std::shared_ptr<TokenSource>> TokenSourceOf(const SettingReader& keys,
                                                           const JaasModule& module,
                                                           const TextMap& system_properties) {
  constexpr std::string_view kUnsignedLogin = "OAuthBearerUnsecuredLoginCallbackHandler";
  ASSIGN_OR_RETURN(const std::string handler,
                   keys.KafkaClass("sasl.login.callback.handler.class",
                                   {"OAuthBearerLoginCallbackHandler", kUnsignedLogin}));
  const std::string url_text = keys.Text(kTokenUrlKey);
  if (handler == kUnsignedLogin || (handler.empty() && url_text.empty())) {
    return UnsignedTokensOf(module);
  }
  RETURN_IF_ERROR(
      keys.KafkaClass("sasl.oauthbearer.jwt.retriever.class",
                      {"DefaultJwtRetriever", "ClientCredentialsJwtRetriever", "FileJwtRetriever"})
          .status());
  const absl::StatusOr<Url> url = ParseUrl(url_text);
  if (!url.ok()) return keys.Invalid(kTokenUrlKey, std::string(url.status().message()));
  ASSIGN_OR_RETURN(TextMap extensions, BearerExtensionsOf(module, "extension_"));
  TokenReader reader{keys.Text("sasl.oauthbearer.sub.claim.name", "sub"), std::move(extensions)};
  if (url->scheme == Url::Scheme::kFile) {
    return std::make_shared<FileTokens>(std::move(reader), url->target);
  }
  ASSIGN_OR_RETURN(ProviderRequest request, TokenRequestOf(keys, module));
  request.url = *url;
  ASSIGN_OR_RETURN(request.tls, ProviderTlsSettings(module, system_properties));
  return std::make_shared<EndpointTokens>(std::move(reader), std::move(request));
}

absl::Status AsTokenOutage(absl::Status status) {
  status.SetPayload(kTokenOutagePayload, absl::Cord());
  return status;
}

bool IsTokenOutage(const absl::Status& status) {
  return status.GetPayload(kTokenOutagePayload).has_value();
}

}  // namespace garam::sasl
