// PKCS12_parse does not suffice: it reads only one key, and only with the store's password.
#include "security/tls/openssl.h"
#include "security/tls/pkcs12.h"
#include "security/tls/store.h"

namespace garam::tls {
namespace {

absl::Status DamagedPkcs12() { return ConfigError("is a damaged or incomplete PKCS12 file"); }

class Pkcs12Reader {
 public:
  explicit Pkcs12Reader(const StoreAccess& access)
      : access_(access), password_(access.store.value ? access.store.value->c_str() : "") {}

  absl::StatusOr<StoreContent> Read(PKCS12* store) && {
    RETURN_IF_ERROR(CheckIntegrity(store));
    const SafesPtr safes(PKCS12_unpack_authsafes(store));
    if (safes == nullptr) return DamagedPkcs12();
    for (int i = 0; i < sk_PKCS7_num(safes.get()); ++i) {
      RETURN_IF_ERROR(ReadSafe(sk_PKCS7_value(safes.get(), i)));
    }
    // The openssl command marks no certificate in a store without a key.
    if (content_.trusted.empty() && !has_key_) content_.trusted = content_.certificates;
    return std::move(content_);
  }

 private:
  absl::Status CheckIntegrity(PKCS12* store) {
    if (PKCS12_mac_present(store) == 0 || PKCS12_verify_mac(store, password_, -1) == 1) {
      return absl::OkStatus();
    }
    // PKCS12 has two encodings of the empty password.
    if (*password_ == '\0' && PKCS12_verify_mac(store, nullptr, 0) == 1) {
      password_ = nullptr;
      return absl::OkStatus();
    }
    // Without a password, Java also reads the parts that are not encrypted.
    return access_.store.value ? StorePasswordError(access_.store) : absl::OkStatus();
  }

  absl::Status ReadSafe(PKCS7* safe) {
    const bool encrypted = PKCS7_type_is_encrypted(safe);
    const int password_bytes = password_ == nullptr ? 0 : -1;  // -1: up to the terminator.
    const BagsPtr bags(encrypted ? PKCS12_unpack_p7encdata(safe, password_, password_bytes)
                                 : PKCS12_unpack_p7data(safe));
    if (bags == nullptr) return encrypted ? StorePasswordError(access_.store) : DamagedPkcs12();
    return ReadBags(bags.get());
  }

  // OpenSSL's decoder bounds the depth of nested bags.
  absl::Status ReadBags(const STACK_OF(PKCS12_SAFEBAG) * bags) {
    for (int i = 0; i < sk_PKCS12_SAFEBAG_num(bags); ++i) {
      const PKCS12_SAFEBAG* bag = sk_PKCS12_SAFEBAG_value(bags, i);
      const int type = PKCS12_SAFEBAG_get_nid(bag);
      if (type == NID_safeContentsBag) RETURN_IF_ERROR(ReadBags(PKCS12_SAFEBAG_get0_safes(bag)));
      if (type == NID_certBag) RETURN_IF_ERROR(ReadCertificate(bag));
      if (type == NID_keyBag || type == NID_pkcs8ShroudedKeyBag) RETURN_IF_ERROR(ReadKey(bag));
    }
    return absl::OkStatus();
  }

  absl::Status ReadCertificate(const PKCS12_SAFEBAG* bag) {
    const X509Ptr certificate(PKCS12_SAFEBAG_get1_cert(bag));
    if (certificate == nullptr) return DamagedPkcs12();
    content_.certificates.push_back(ToDer(i2d_X509, certificate.get()));
    if (PKCS12_SAFEBAG_get0_attr(bag, NID_localKeyID) != nullptr ||
        X509at_get_attr_by_OBJ(PKCS12_SAFEBAG_get0_attrs(bag), trusted_usage_.get(), -1) >= 0) {
      content_.trusted.push_back(content_.certificates.back());
    }
    return absl::OkStatus();
  }

  absl::Status ReadKey(const PKCS12_SAFEBAG* bag) {
    has_key_ = true;
    if (!access_.keys) return absl::OkStatus();
    if (const PKCS8_PRIV_KEY_INFO* plain = PKCS12_SAFEBAG_get0_p8inf(bag)) {
      content_.keys.push_back(ToDer(i2d_PKCS8_PRIV_KEY_INFO, plain));
      return absl::OkStatus();
    }
    const std::string encrypted = ToDer(i2d_X509_SIG, PKCS12_SAFEBAG_get0_pkcs8(bag));
    absl::StatusOr<std::string> key = DecryptPkcs8(encrypted, *access_.keys);
    // keytool ignores -keypass for PKCS12, so tutorials set a key password that the file lacks.
    if (!key.ok()) {
      absl::StatusOr<std::string> again = DecryptPkcs8(encrypted, access_.store);
      if (again.ok()) key = std::move(again);
    }
    if (key.ok()) content_.keys.push_back(*key);
    return key.status();
  }

  const StoreAccess& access_;
  const char* password_;
  const Owned<ASN1_OBJECT, ASN1_OBJECT_free> trusted_usage_{OBJ_txt2obj(kJavaTrustedKeyUsage, 1)};
  StoreContent content_;
  bool has_key_ = false;
};

}  // namespace

absl::StatusOr<StoreContent> ParsePkcs12(std::string_view bytes, const StoreAccess& access) {
  const Pkcs12Ptr store(FromDer(d2i_PKCS12, bytes));
  if (store != nullptr) return Pkcs12Reader(access).Read(store.get());
  if (X509Ptr(FromDer(d2i_X509, bytes)) == nullptr) return DamagedPkcs12();
  return ConfigError("is a certificate in DER format: convert it with openssl x509 -inform DER");
}

}  // namespace garam::tls
