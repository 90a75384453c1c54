#include "client/core/security.h"

#include <fmt/format.h>

#include <mutex>
#include <utility>

#include "absl/strings/ascii.h"
#include "common/logging.h"
#include "common/status.h"
#include "common/text/java_options.h"

namespace garam::client {
namespace {

absl::StatusOr<SecurityProtocol> ProtocolIn(const std::string& text) {
  if (text.empty()) return SecurityProtocol::kPlaintext;
  if (const auto named = SecurityProtocolNamed(absl::AsciiStrToUpper(text))) return *named;
  return absl::InvalidArgumentError(fmt::format(
      "Invalid value {} for configuration security.protocol: String must be one of (case "
      "insensitive): {}",
      text, fmt::join(kSecurityProtocolNames, ", ")));
}

// Adds Java's keys for those of librdkafka, unless a store of the same kind is set already.
Properties WithJavaStoreKeys(Properties properties) {
  const auto alias = [&properties](const char* from, const char* to, const char* alternative) {
    const auto found = properties.find(from);
    // With "probe", librdkafka uses the system's certificate authorities.
    if (found == properties.end() || found->second == "probe") return;
    if (!properties.contains(alternative)) properties.emplace(to, found->second);
  };
  alias("ssl.ca.location", "ssl.truststore.location", "ssl.truststore.certificates");
  alias("ssl.ca.pem", "ssl.truststore.certificates", "ssl.truststore.location");
  alias("ssl.certificate.location", "ssl.keystore.location", "ssl.keystore.certificate.chain");
  alias("ssl.certificate.pem", "ssl.keystore.certificate.chain", "ssl.keystore.location");
  alias("ssl.key.pem", "ssl.keystore.key", "ssl.keystore.location");
  alias("ssl.crl.location", tls::kCrlLocationKey, tls::kCrlLocationKey);
  return properties;
}

Properties WithJavaTrustStore(Properties properties, const JavaOptions& java) {
  const std::optional<std::string> store = java.TrustStore();
  if (!store) return properties;
  for (const char* key : {"ssl.truststore.location", "ssl.truststore.certificates",
                          "ssl.ca.location", "ssl.ca.pem"}) {
    const auto found = properties.find(key);
    if (found != properties.end() && !found->second.empty()) return properties;
  }
  properties["ssl.truststore.location"] = *store;
  if (const auto password = java.TrustStorePassword())
    properties["ssl.truststore.password"] = *password;
  return properties;
}

void WarnAboutTlsOptions(const JavaOptions& java) {
  for (const JavaOption& option : java.all()) {
    if (option.RequestsRevocationLists() || option.RequestsOcsp() || option.RestrictsTls()) {
      LogWarn(
          "{} in {} is not enforced: this command takes its TLS checks only from the client "
          "properties",
          option.name, option.variable);
    }
  }
}

}  // namespace

absl::StatusOr<Security> SecurityOf(const Properties& given, std::string_view java_options) {
  const Properties properties = WithJavaStoreKeys(given);
  const auto lookup = [&properties](std::string_view key) -> std::optional<std::string> {
    const auto found = properties.find(key);
    if (found == properties.end()) return std::nullopt;
    return std::string(absl::StripAsciiWhitespace(found->second));
  };
  Security security;
  ASSIGN_OR_RETURN(security.protocol, ProtocolIn(lookup("security.protocol").value_or("")));
  if (UsesTls(security.protocol)) {
    ASSIGN_OR_RETURN(security.tls_settings, tls::SettingsOf(lookup));
    ASSIGN_OR_RETURN(const std::shared_ptr<tls::ContextSource> source,
                     tls::ContextSource::Open(tls::Role::kClient, security.tls_settings));
    security.tls_context = source->current();
  }
  if (UsesSasl(security.protocol)) {
    ASSIGN_OR_RETURN(security.login, sasl::ClientSettingsOf(lookup, java_options));
  }
  return security;
}

absl::StatusOr<Security> SecurityOf(const Properties& properties) {
  const JavaOptions java(ProcessVariables(), JavaProgram::kCommand);
  ASSIGN_OR_RETURN(Security security,
                   SecurityOf(WithJavaTrustStore(properties, java), java.Text()));
  static std::once_flag warned;  // A command may create several clients.
  if (UsesTls(security.protocol)) std::call_once(warned, WarnAboutTlsOptions, java);
  return security;
}

Properties SecurityProperties(const Properties& properties) {
  Properties selected = properties;
  std::erase_if(selected, [](const auto& entry) {
    const std::string& key = entry.first;
    return key != "security.protocol" && key != tls::kCrlLocationKey && !key.starts_with("ssl.") &&
           !key.starts_with("sasl.");
  });
  return selected;
}

}  // namespace garam::client
