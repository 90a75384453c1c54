#include "security/tls/credentials.h"

#include <openssl/err.h>

#include <algorithm>
#include <set>

#include "common/escape.h"
#include "common/text/text_file.h"
#include "security/tls/store.h"

namespace garam::tls {
namespace {

// A file, or the text of a setting.
struct StoreSource {
  std::string name;
  std::string_view bytes;
};

std::string FileSettingName(std::string_view key, const std::string& path) {
  return fmt::format("{} {}", key, EscapeControls(path));
}

absl::StatusOr<StoreContent> ParseSource(const StoreSource& source, const StoreAccess& access) {
  absl::StatusOr<StoreContent> content = ParseStore(source.bytes, access);
  if (!content.ok()) return ErrorAt(source.name + " ", content.status());
  return content;
}

// Keeps the order, and drops duplicates.
absl::StatusOr<std::vector<X509Ptr>> ParseCertificates(const std::vector<std::string>& encoded,
                                                       const StoreSource& source) {
  if (encoded.empty()) return ConfigError("{} contains no certificate", source.name);
  std::set<std::string_view> seen;
  std::vector<X509Ptr> certificates;
  for (const std::string& der : encoded) {
    if (!seen.insert(der).second) continue;
    certificates.emplace_back(FromDer(d2i_X509, der));
    if (certificates.back() == nullptr) {
      return ConfigError("{} has a damaged certificate: {}", source.name, TakeOpenSslError());
    }
  }
  return certificates;
}

bool ExpiresLater(const X509Ptr& a, const X509Ptr& b) {
  return ASN1_TIME_compare(X509_get0_notAfter(a.get()), X509_get0_notAfter(b.get())) > 0;
}

// A store may have several keys, or a renewed certificate next to the old one. This selects the
// certificate that expires last, and moves it out of `certificates`.
Credentials TakeKeyPair(std::vector<KeyPtr>& keys, std::vector<X509Ptr>& certificates) {
  auto best = certificates.end();
  auto best_key = keys.end();
  for (auto each = certificates.begin(); each != certificates.end(); ++each) {
    const auto key = std::ranges::find_if(keys, [&](const KeyPtr& candidate) {
      return X509_check_private_key(each->get(), candidate.get()) == 1;
    });
    if (key == keys.end() || (best != certificates.end() && !ExpiresLater(*each, *best))) continue;
    best = each;
    best_key = key;
  }
  ERR_clear_error();
  Credentials credentials;
  if (best == certificates.end()) return credentials;
  credentials.key = std::move(*best_key);
  credentials.chain.push_back(std::move(*best));
  certificates.erase(best);
  return credentials;
}

// Stores keep certificates in any order, and next to unrelated ones.
void AppendIssuers(std::vector<X509Ptr>& chain, std::vector<X509Ptr> candidates) {
  constexpr size_t kChainLengthMax = 16;
  const auto has_issued_last = [&chain](const X509Ptr& issuer) {
    return X509_check_issued(issuer.get(), chain.back().get()) == X509_V_OK;
  };
  std::ranges::stable_sort(candidates, ExpiresLater);
  while (chain.size() < kChainLengthMax && X509_self_signed(chain.back().get(), 0) != 1) {
    const auto issuer = std::ranges::find_if(candidates, has_issued_last);
    if (issuer == candidates.end()) break;
    chain.push_back(std::move(*issuer));
    candidates.erase(issuer);
  }
  ERR_clear_error();
}

absl::StatusOr<std::vector<KeyPtr>> ParseKeys(const std::vector<std::string>& encoded,
                                              const StoreSource& source) {
  if (encoded.empty()) return MissingKeyError(source.name);
  std::vector<KeyPtr> keys;
  for (const std::string& der : encoded) {
    keys.emplace_back(FromDer(d2i_AutoPrivateKey, der));
    if (keys.back() == nullptr) {
      return ConfigError("{} has a damaged private key: {}", source.name, TakeOpenSslError());
    }
  }
  return keys;
}

absl::StatusOr<Credentials> ParseKeyStore(const Settings& settings, const StoreFiles& files) {
  const StorePassword store_password{"ssl.keystore.password", settings.keystore_password};
  const StoreAccess with_keys{store_password,
                              settings.key_password
                                  ? StorePassword{"ssl.key.password", settings.key_password}
                                  : store_password};
  const StoreSource store{KeyStoreName(settings), settings.keystore_location.empty()
                                                      ? settings.keystore_chain
                                                      : files.keystore};
  std::optional<StoreSource> separate_key;
  if (!settings.keystore_key.empty()) separate_key = {"ssl.keystore.key", settings.keystore_key};
  if (!settings.key_location.empty()) {
    separate_key = {FileSettingName("ssl.key.location", settings.key_location), files.key};
  }
  const StoreSource key_source = separate_key.value_or(store);

  ASSIGN_OR_RETURN(StoreContent content, ParseSource(key_source, with_keys));
  // As in Java, a client whose JKS or PKCS12 store has no key sends no certificate.
  if (content.keys.empty() && !content.is_pem && !separate_key) return Credentials();
  ASSIGN_OR_RETURN(std::vector<KeyPtr> keys, ParseKeys(content.keys, key_source));
  if (separate_key) {
    ASSIGN_OR_RETURN(content, ParseSource(store, {store_password}));
  }
  ASSIGN_OR_RETURN(std::vector<X509Ptr> certificates,
                   ParseCertificates(content.certificates, store));
  Credentials credentials = TakeKeyPair(keys, certificates);
  if (credentials.key == nullptr) {
    return ConfigError(
        "the private key in {} does not match the certificate {} in {}: use the certificate that "
        "was issued for this key",
        key_source.name, Quoted(Describe(certificates.front().get()).subject), store.name);
  }
  AppendIssuers(credentials.chain, std::move(certificates));
  return credentials;
}

absl::StatusOr<std::vector<X509Ptr>> ParseTrustStore(const Settings& settings,
                                                     const StoreFiles& files) {
  const StoreSource source =
      settings.truststore_location.empty()
          ? StoreSource{"ssl.truststore.certificates", settings.truststore_certificates}
          : StoreSource{FileSettingName("ssl.truststore.location", settings.truststore_location),
                        files.truststore};
  const StoreAccess access{.store = {"ssl.truststore.password", settings.truststore_password},
                           .verifies_clients = settings.client_auth != ClientAuth::kNone};
  ASSIGN_OR_RETURN(const StoreContent content, ParseSource(source, access));
  return ParseCertificates(content.trusted, source);
}

}  // namespace

std::string KeyStoreName(const Settings& settings) {
  if (settings.keystore_location.empty()) return "ssl.keystore.certificate.chain";
  return FileSettingName("ssl.keystore.location", settings.keystore_location);
}

absl::Status MissingKeyError(const std::string& store_name) {
  return ConfigError("{} contains no private key: check that it is not the trust store",
                     store_name);
}

absl::StatusOr<Credentials> ParseCredentials(const Settings& settings, const StoreFiles& files) {
  RETURN_IF_ERROR(CheckStoreSettings(settings));
  Credentials credentials;
  if (!settings.keystore_location.empty() || !settings.keystore_chain.empty()) {
    ASSIGN_OR_RETURN(credentials, ParseKeyStore(settings, files));
  }
  if (!settings.truststore_location.empty() || !settings.truststore_certificates.empty()) {
    ASSIGN_OR_RETURN(credentials.trusted, ParseTrustStore(settings, files));
  }
  return credentials;
}

KeyMaterial ToKeyMaterial(const Credentials& credentials) {
  KeyMaterial material;
  if (credentials.key != nullptr) material.key_pem = ToPem(credentials.key.get());
  for (const X509Ptr& each : credentials.chain) material.chain_pem += ToPem(each.get());
  for (const X509Ptr& each : credentials.trusted) material.trusted_pem += ToPem(each.get());
  return material;
}

}  // namespace garam::tls
