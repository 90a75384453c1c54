#include "security/tls/settings.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "security/tls/algorithms.h"
#include "security/tls/openssl.h"

namespace garam::tls {
namespace {

std::string TrimmedValue(PropertyLookup lookup, std::string_view key) {
  return std::string(absl::StripAsciiWhitespace(lookup(key).value_or("")));
}

std::string LowerCaseValue(PropertyLookup lookup, std::string_view key) {
  return absl::AsciiStrToLower(TrimmedValue(lookup, key));
}

std::vector<std::string> ListValue(PropertyLookup lookup, std::string_view key) {
  std::vector<std::string> items =
      absl::StrSplit(TrimmedValue(lookup, key), absl::ByAnyChar(", \t"), absl::SkipEmpty());
  return items;
}

absl::StatusOr<bool> FlagValue(PropertyLookup lookup, std::string_view key) {
  const std::string value = LowerCaseValue(lookup, key);
  if (value.empty() || value == "false" || value == "true") return value == "true";
  return ConfigError("{} must be true or false", key);
}

absl::StatusOr<ClientAuth> ClientAuthValue(PropertyLookup lookup) {
  const std::string value = LowerCaseValue(lookup, "ssl.client.auth");
  if (value.empty() || value == "none") return ClientAuth::kNone;
  if (value == "requested") return ClientAuth::kRequested;
  if (value == "required") return ClientAuth::kRequired;
  return ConfigError("ssl.client.auth must be none, requested or required");
}

// These settings move keys or checks into Java code, so ignoring them could weaken a listener.
absl::Status RefuseJavaExtensions(PropertyLookup lookup) {
  for (const std::string_view key : {"ssl.keystore.type", "ssl.truststore.type"}) {
    const std::string type = LowerCaseValue(lookup, key);
    if (type.empty() || type == "jks" || type == "pkcs12" || type == "pem") continue;
    return ConfigError("{} must be JKS, PKCS12 or PEM", key);
  }
  const std::string factory = TrimmedValue(lookup, "ssl.engine.factory.class");
  if (factory.empty() || factory.ends_with(".DefaultSslEngineFactory")) return absl::OkStatus();
  return ConfigError("ssl.engine.factory.class is not supported: Garam cannot load Java classes");
}

}  // namespace

absl::Status CheckStoreSettings(const Settings& settings) {
  const bool has_file = !settings.keystore_location.empty();
  const bool has_key = !settings.keystore_key.empty();
  const bool has_chain = !settings.keystore_chain.empty();
  const bool has_key_file = !settings.key_location.empty();
  if (has_file && (has_key || has_chain)) {
    return ConfigError("ssl.keystore.location and {} are both set: remove one of them",
                       has_key ? "ssl.keystore.key" : "ssl.keystore.certificate.chain");
  }
  if (has_key && has_key_file) {
    return ConfigError("ssl.keystore.key and ssl.key.location are both set: remove one of them");
  }
  if (has_key && !has_chain) {
    return ConfigError("ssl.keystore.key also needs ssl.keystore.certificate.chain");
  }
  if (has_chain && !has_key && !has_key_file) {
    return ConfigError("ssl.keystore.certificate.chain also needs ssl.keystore.key");
  }
  if (has_key_file && !has_file && !has_chain) {
    return ConfigError("ssl.key.location also needs the certificate in ssl.keystore.location");
  }
  if (!settings.truststore_location.empty() && !settings.truststore_certificates.empty()) {
    return ConfigError(
        "ssl.truststore.location and ssl.truststore.certificates are both set: remove one of them");
  }
  return absl::OkStatus();
}

absl::StatusOr<Settings> SettingsOf(PropertyLookup lookup) {
  RETURN_IF_ERROR(RefuseJavaExtensions(lookup));
  Settings settings{.keystore_location = TrimmedValue(lookup, "ssl.keystore.location"),
                    .keystore_password = lookup("ssl.keystore.password"),
                    .key_password = lookup("ssl.key.password"),
                    .keystore_key = TrimmedValue(lookup, "ssl.keystore.key"),
                    .keystore_chain = TrimmedValue(lookup, "ssl.keystore.certificate.chain"),
                    .key_location = TrimmedValue(lookup, "ssl.key.location"),
                    .truststore_location = TrimmedValue(lookup, "ssl.truststore.location"),
                    .truststore_password = lookup("ssl.truststore.password"),
                    .truststore_certificates = TrimmedValue(lookup, "ssl.truststore.certificates"),
                    .crl_location = TrimmedValue(lookup, kCrlLocationKey),
                    .enabled_protocols = ListValue(lookup, "ssl.enabled.protocols"),
                    .cipher_suites = ListValue(lookup, "ssl.cipher.suites")};
  constexpr std::string_view kIdentification = "ssl.endpoint.identification.algorithm";
  if (lookup(kIdentification)) {
    const std::string algorithm = LowerCaseValue(lookup, kIdentification);
    settings.verify_host_name = !algorithm.empty() && algorithm != "none";  // As in librdkafka.
  }
  ASSIGN_OR_RETURN(settings.client_auth, ClientAuthValue(lookup));
  ASSIGN_OR_RETURN(settings.allow_dn_changes, FlagValue(lookup, "ssl.allow.dn.changes"));
  ASSIGN_OR_RETURN(settings.allow_san_changes, FlagValue(lookup, "ssl.allow.san.changes"));
  RETURN_IF_ERROR(CheckStoreSettings(settings));
  RETURN_IF_ERROR(AlgorithmsOf(settings).status());
  return settings;
}

}  // namespace garam::tls
