#include "security/tls/authority.h"

#include <openssl/bn.h>
#include <openssl/ec.h>

#include <ctime>

#include "security/tls/credentials.h"
#include "security/tls/openssl.h"
#include "security/tls/pkcs12.h"

namespace garam::tls {
namespace {

enum class Purpose { kAuthority, kEndpoint };

constexpr int kPkcs12Iterations = 10'000;  // As in keytool.

absl::Status IssueError() {
  return ConfigError("cannot issue the certificate: {}", TakeOpenSslError());
}

absl::Status SetSubject(X509* certificate, const CertificateRequest& request) {
  auto attributes = request.attributes;
  attributes.emplace(attributes.begin(), "CN", request.common_name);
  for (const auto& [type, value] : attributes) {
    // The encoded order is the reverse of the printed one, so each attribute goes to the front.
    if (X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate), type.c_str(), MBSTRING_UTF8,
                                   BytesOf(value), static_cast<int>(value.size()), 0, 0) != 1) {
      return ConfigError("{} cannot be the {} of a certificate: {}", Quoted(value), type,
                         TakeOpenSslError());
    }
  }
  return absl::OkStatus();
}

absl::Status SetAlternativeNames(X509* certificate, const std::vector<std::string>& names) {
  if (names.empty()) return absl::OkStatus();
  const Owned<GENERAL_NAMES, GENERAL_NAMES_free> extension(GENERAL_NAMES_new());
  for (const std::string& name : names) {
    constexpr char kHostCharacters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.*";
    const bool is_address = ParseAddress(name) != nullptr;
    if (!is_address && (name.empty() || name.find_first_not_of(kHostCharacters) != name.npos)) {
      return ConfigError("{} is neither a host name nor an IP address", Quoted(name));
    }
    sk_GENERAL_NAME_push(extension.get(),
                         a2i_GENERAL_NAME(nullptr, nullptr, nullptr,
                                          is_address ? GEN_IPADD : GEN_DNS, name.c_str(), 0));
  }
  const int added = X509_add1_ext_i2d(certificate, NID_subject_alt_name, extension.get(), 0, 0);
  return added == 1 ? absl::OkStatus() : IssueError();
}

// Strict clients, such as Python 3.13, require the key identifiers and the key usage.
bool AddExtensions(X509* certificate, X509* issuer, Purpose purpose) {
  X509V3_CTX context{};
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  const auto add = [&](int nid, const char* value) {
    const Owned<X509_EXTENSION, X509_EXTENSION_free> extension(
        X509V3_EXT_nconf_nid(nullptr, &context, nid, value));
    return extension != nullptr && X509_add_ext(certificate, extension.get(), -1) == 1;
  };
  if (!add(NID_subject_key_identifier, "hash")) return false;
  if (issuer != certificate && !add(NID_authority_key_identifier, "keyid,issuer")) return false;
  if (purpose == Purpose::kAuthority) {
    return add(NID_basic_constraints, "critical,CA:TRUE") &&
           add(NID_key_usage, "critical,keyCertSign,cRLSign");
  }
  return add(NID_basic_constraints, "critical,CA:FALSE") &&
         add(NID_key_usage, "critical,digitalSignature") &&
         add(NID_ext_key_usage, "serverAuth,clientAuth");
}

bool SetSerialAndValidity(X509* certificate, const CertificateRequest& request) {
  constexpr int kSerialBits = 127;
  const Owned<BIGNUM, BN_free> serial(BN_new());
  std::time_t now = std::time(nullptr);
  const auto set = [&now](ASN1_TIME* time, std::chrono::seconds from_now) {
    return X509_time_adj(time, from_now.count(), &now) != nullptr;
  };
  return BN_rand(serial.get(), kSerialBits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
         BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(certificate)) != nullptr &&
         set(X509_getm_notBefore(certificate), request.valid_from) &&
         set(X509_getm_notAfter(certificate), request.valid_until);
}

// Returns a new key and its certificate, which is self-signed if `issuer` has no key.
absl::StatusOr<KeyMaterial> MakeKeyPair(const CertificateRequest& request, Purpose purpose,
                                        const Credentials& issuer) {
  const KeyPtr key(EVP_EC_gen("P-256"));
  const X509Ptr certificate(X509_new());
  if (key == nullptr || certificate == nullptr) return IssueError();
  RETURN_IF_ERROR(SetSubject(certificate.get(), request));
  RETURN_IF_ERROR(SetAlternativeNames(certificate.get(), request.names));
  X509* const signer = issuer.key != nullptr ? issuer.chain.front().get() : certificate.get();
  EVP_PKEY* const signing_key = issuer.key != nullptr ? issuer.key.get() : key.get();
  if (X509_set_version(certificate.get(), X509_VERSION_3) != 1 ||
      X509_set_pubkey(certificate.get(), key.get()) != 1 ||
      X509_set_issuer_name(certificate.get(), X509_get_subject_name(signer)) != 1 ||
      !SetSerialAndValidity(certificate.get(), request) ||
      !AddExtensions(certificate.get(), signer, purpose) ||
      X509_sign(certificate.get(), signing_key, EVP_sha256()) <= 0) {
    return IssueError();
  }
  return KeyMaterial{.key_pem = ToPem(key.get()), .chain_pem = ToPem(certificate.get())};
}

absl::StatusOr<KeyMaterial> IssueBy(const KeyMaterial& authority, const CertificateRequest& request,
                                    Purpose purpose) {
  ASSIGN_OR_RETURN(const Credentials issuer, ParseCredentials(InlineSettings(authority), {}));
  ASSIGN_OR_RETURN(KeyMaterial issued, MakeKeyPair(request, purpose, issuer));
  if (authority.chain_pem != authority.trusted_pem) issued.chain_pem += authority.chain_pem;
  issued.trusted_pem = authority.trusted_pem;
  return issued;
}

absl::StatusOr<std::string> SealPkcs12(const Pkcs12Ptr& store, const std::string& password) {
  if (store == nullptr || PKCS12_set_mac(store.get(), password.c_str(), -1, nullptr, 0,
                                         kPkcs12Iterations, EVP_sha256()) != 1) {
    return ConfigError("cannot write the PKCS12 store: {}", TakeOpenSslError());
  }
  return ToDer(i2d_PKCS12, store.get());
}

bool AddTrustedBag(STACK_OF(PKCS12_SAFEBAG) * bags, X509* certificate) {
  // Java keeps only one certificate for each alias.
  const std::string alias = fmt::format("ca-{}", sk_PKCS12_SAFEBAG_num(bags) + 1);
  PKCS12_SAFEBAG* bag = PKCS12_add_cert(&bags, certificate);
  // With the length -1, OpenSSL takes the bytes to be an ASN1_OBJECT.
  const auto* usage = reinterpret_cast<const unsigned char*>(OBJ_nid2obj(NID_anyExtendedKeyUsage));
  return bag != nullptr && PKCS12_add_friendlyname_asc(bag, alias.c_str(), -1) == 1 &&
         PKCS12_add1_attr_by_txt(bag, kJavaTrustedKeyUsage, V_ASN1_OBJECT, usage, -1) == 1;
}

void FreeCertificateList(STACK_OF(X509) * list) { sk_X509_free(list); }

}  // namespace

absl::StatusOr<Authority> Authority::Create(const CertificateRequest& request) {
  ASSIGN_OR_RETURN(KeyMaterial own, MakeKeyPair(request, Purpose::kAuthority, {}));
  own.trusted_pem = own.chain_pem;
  return Authority(std::move(own));
}

absl::StatusOr<Authority> Authority::FromPem(std::string_view key_pem,
                                             std::string_view certificate_pem) {
  const Settings settings{.keystore_key = std::string(key_pem),
                          .keystore_chain = std::string(certificate_pem)};
  const absl::StatusOr<Credentials> credentials = ParseCredentials(settings, {});
  if (!credentials.ok() || credentials->key == nullptr ||
      X509_check_ca(credentials->chain.front().get()) == 0) {
    return ConfigError("the PEM text is not the key and the certificate of an authority");
  }
  KeyMaterial own = ToKeyMaterial(*credentials);
  own.trusted_pem = ToPem(credentials->chain.back().get());
  return Authority(std::move(own));
}

absl::StatusOr<KeyMaterial> Authority::Issue(const CertificateRequest& request) const {
  return IssueBy(own_, request, Purpose::kEndpoint);
}

absl::StatusOr<Authority> Authority::CreateIntermediate(const CertificateRequest& request) const {
  ASSIGN_OR_RETURN(KeyMaterial own, IssueBy(own_, request, Purpose::kAuthority));
  return Authority(std::move(own));
}

absl::StatusOr<std::string> ToPkcs12KeyStore(const KeyMaterial& material,
                                             const std::string& password) {
  ASSIGN_OR_RETURN(const Credentials credentials, ParseCredentials(InlineSettings(material), {}));
  if (credentials.key == nullptr) return ConfigError("a key store needs a key");
  const Owned<STACK_OF(X509), FreeCertificateList> issuers(sk_X509_new_null());
  for (size_t i = 1; i < credentials.chain.size(); ++i) {
    sk_X509_push(issuers.get(), credentials.chain[i].get());
  }
  constexpr int kNoMac = -1;  // SealPkcs12 adds it.
  const Pkcs12Ptr store(
      PKCS12_create(password.c_str(), "key", credentials.key.get(), credentials.chain.front().get(),
                    issuers.get(), NID_aes_256_cbc, NID_aes_256_cbc, kPkcs12Iterations, kNoMac, 0));
  return SealPkcs12(store, password);
}

absl::StatusOr<std::string> ToPkcs12TrustStore(std::string_view certificates_pem,
                                               const std::string& password) {
  const Settings settings{.truststore_certificates = std::string(certificates_pem)};
  ASSIGN_OR_RETURN(const Credentials credentials, ParseCredentials(settings, {}));
  if (credentials.trusted.empty()) return ConfigError("a trust store needs a certificate");
  const BagsPtr bags(sk_PKCS12_SAFEBAG_new_null());
  bool complete = true;
  for (const X509Ptr& each : credentials.trusted) complete &= AddTrustedBag(bags.get(), each.get());
  const SafesPtr safes(sk_PKCS7_new_null());
  STACK_OF(PKCS7)* list = safes.get();
  complete = complete && PKCS12_add_safe(&list, bags.get(), NID_aes_256_cbc, kPkcs12Iterations,
                                         password.c_str()) == 1;
  return SealPkcs12(Pkcs12Ptr(complete ? PKCS12_add_safes(list, 0) : nullptr), password);
}

}  // namespace garam::tls
