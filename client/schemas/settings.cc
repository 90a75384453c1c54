#include "client/schemas/settings.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "common/status.h"
#include "common/text/text_file.h"
#include "security/sasl/text.h"

namespace garam::schemas {
namespace {

constexpr std::string_view kPrefix = "schema.registry.";
constexpr size_t kUrlsMax = 8;

// Remembers the keys that have been read, so that the others can be reported.
class RegistryProperties {
 public:
  explicit RegistryProperties(const Properties& properties) : properties_(properties) {}

  std::optional<std::string> Read(const std::string& key) {
    const auto found = properties_.find(key);
    if (found == properties_.end()) return std::nullopt;
    read_.insert(key);
    return found->second;
  }

  // Confluent's clients accept the keys of a login with and without the prefix.
  std::string ReadLogin(const std::string& key) {
    const std::optional<std::string> prefixed = Read(std::string(kPrefix) + key);
    return std::string(sasl::Trimmed(Read(key).value_or(prefixed.value_or(""))));
  }

  absl::Status CheckAllRead() const {
    for (const auto& [key, value] : properties_) {
      if (!read_.contains(key)) return sasl::InvalidSetting(key + " is not supported");
    }
    return absl::OkStatus();
  }

 private:
  const Properties& properties_;
  std::set<std::string> read_;
};

absl::StatusOr<std::vector<sasl::Url>> RegistryUrlsOf(const std::string& list) {
  std::vector<sasl::Url> urls;
  for (const std::string& text : sasl::SplitList(list, ',')) {
    if (!text.starts_with("http://") && !text.starts_with("https://")) {
      return sasl::InvalidSetting(fmt::format("{} must begin with http:// or https://", kUrlKey));
    }
    absl::StatusOr<sasl::Url> url = sasl::ParseUrl(text);
    if (!url.ok()) return ErrorAt(fmt::format("{}: ", kUrlKey), url.status());
    if (url->target.contains('?')) {
      return sasl::InvalidSetting(fmt::format("{} must not have a query", kUrlKey));
    }
    while (url->target.ends_with('/')) url->target.pop_back();
    urls.push_back(*std::move(url));
  }
  if (!urls.empty() && urls.size() <= kUrlsMax) return urls;
  return sasl::InvalidSetting(fmt::format("{} must have 1 to {} URLs", kUrlKey, kUrlsMax));
}

// Reads the secret of one kind of login. Its source, if given, must be the only supported one.
absl::StatusOr<std::string> SecretOf(RegistryProperties& properties, const std::string& key,
                                     const std::string& source_key, std::string_view source) {
  std::string secret = properties.ReadLogin(key);
  const std::string given = properties.ReadLogin(source_key);
  if (!given.empty() && given != source) {
    return sasl::InvalidSetting(fmt::format("{} must be {}", source_key, source));
  }
  if (!given.empty() && secret.empty()) {
    return sasl::InvalidSetting(fmt::format("{} also needs {}", source_key, key));
  }
  return secret;
}

absl::StatusOr<std::string> AuthorizationOf(RegistryProperties& properties) {
  ASSIGN_OR_RETURN(const std::string user, SecretOf(properties, "basic.auth.user.info",
                                                    "basic.auth.credentials.source", "USER_INFO"));
  ASSIGN_OR_RETURN(
      const std::string token,
      SecretOf(properties, "bearer.auth.token", "bearer.auth.credentials.source", "STATIC_TOKEN"));
  if (!user.empty() && !token.empty()) {
    return sasl::InvalidSetting(
        "basic.auth.user.info and bearer.auth.token are both set: remove one of them");
  }
  if (!user.empty()) {
    if (user.contains(':')) return "Basic " + sasl::EncodeBase64(user);
    return sasl::InvalidSetting("basic.auth.user.info must be USER:PASSWORD");
  }
  if (!std::ranges::all_of(token, [](char c) { return c > ' ' && c < 0x7F; })) {
    return sasl::InvalidSetting("bearer.auth.token must be ASCII, without spaces");
  }
  return token.empty() ? std::string() : "Bearer " + token;
}

}  // namespace

bool IsRegistryProperty(std::string_view key) {
  return key.starts_with(kPrefix) || key.starts_with("basic.auth.") ||
         key.starts_with("bearer.auth.");
}

absl::StatusOr<RegistrySettings> RegistrySettingsOf(const Properties& properties) {
  RegistryProperties reader(properties);
  RegistrySettings settings;
  ASSIGN_OR_RETURN(settings.urls, RegistryUrlsOf(reader.Read(kUrlKey).value_or("")));
  ASSIGN_OR_RETURN(settings.authorization, AuthorizationOf(reader));
  absl::StatusOr<tls::Settings> tls = tls::SettingsOf(
      [&](std::string_view key) { return reader.Read(fmt::format("{}{}", kPrefix, key)); });
  if (!tls.ok()) return ErrorAt("the schema registry's TLS settings: ", tls.status());
  settings.tls = *std::move(tls);
  RETURN_IF_ERROR(reader.CheckAllRead());
  const bool has_plaintext =
      std::ranges::contains(settings.urls, sasl::Url::Scheme::kHttp, &sasl::Url::scheme);
  if (has_plaintext && settings.tls != tls::Settings{}) {
    return sasl::InvalidSetting(fmt::format(
        "{}ssl.* is set, so each URL in {} must begin with https://", kPrefix, kUrlKey));
  }
  return settings;
}

}  // namespace garam::schemas
