// OpenSSL's PEM reader needs line ends, which properties files and environment variables lose.
#include <openssl/pem.h>

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_replace.h"
#include "security/tls/openssl.h"
#include "security/tls/store.h"

namespace garam::tls {
namespace {

// Removes white space, and line ends that were written as escapes.
std::string CompactPemBody(std::string_view body) {
  std::string compact =
      absl::StrReplaceAll(std::string(body), {{"\\n", ""}, {"\\r", ""}, {"\\", ""}});
  std::erase_if(compact, [](char each) { return absl::ascii_isspace(each); });
  return compact;
}

absl::Status DamagedPem() { return ConfigError("has a damaged or incomplete PEM block"); }

absl::StatusOr<std::string> DecodePemBody(std::string_view base64) {
  std::string der;
  if (!absl::Base64Unescape({base64.data(), base64.size()}, &der) || der.empty()) {
    return DamagedPem();
  }
  return der;
}

int CopyPemPassword(char* buffer, int capacity, int /*is_writing*/, void* password) {
  return static_cast<int>(
      static_cast<const std::string*>(password)->copy(buffer, static_cast<size_t>(capacity)));
}

// The format of `openssl rsa -traditional`. `body` is "CIPHER,IV" followed by the key.
absl::StatusOr<std::string> DecryptTraditionalKey(std::string_view body,
                                                  const StorePassword& password) {
  const size_t comma = body.find(',');
  if (comma == body.npos) return DamagedPem();
  EVP_CIPHER_INFO info{};
  info.cipher = EVP_get_cipherbyname(std::string(body.substr(0, comma)).c_str());
  if (info.cipher == nullptr) return ConfigError("has a key with an unknown kind of encryption");
  const size_t digits = 2 * static_cast<size_t>(EVP_CIPHER_get_iv_length(info.cipher));
  const std::string iv(body.substr(comma + 1, digits));
  if (iv.size() != digits ||
      OPENSSL_hexstr2buf_ex(info.iv, sizeof(info.iv), nullptr, iv.c_str(), '\0') != 1) {
    return DamagedPem();
  }
  ASSIGN_OR_RETURN(std::string der, DecodePemBody(body.substr(comma + 1 + digits)));
  std::string secret = password.value.value_or("");
  auto size = static_cast<long>(der.size());
  if (PEM_do_header(&info, reinterpret_cast<unsigned char*>(der.data()), &size, CopyPemPassword,
                    &secret) != 1) {
    return KeyPasswordError(password);
  }
  der.resize(static_cast<size_t>(size));
  // The format has no checksum, so a wrong password can also yield garbage.
  if (KeyPtr(FromDer(d2i_AutoPrivateKey, der)) == nullptr) return KeyPasswordError(password);
  return der;
}

absl::StatusOr<std::string> DecodePemKey(std::string_view label, std::string_view body,
                                         const StorePassword& password) {
  constexpr std::string_view kEncrypted = "Proc-Type:4,ENCRYPTEDDEK-Info:";
  if (label == "OPENSSH PRIVATE KEY") {
    return ConfigError("has a key in OpenSSH format: convert it with ssh-keygen -p -m PKCS8");
  }
  if (body.starts_with(kEncrypted)) {
    return DecryptTraditionalKey(body.substr(kEncrypted.size()), password);
  }
  ASSIGN_OR_RETURN(std::string der, DecodePemBody(body));
  if (label == "ENCRYPTED PRIVATE KEY") return DecryptPkcs8(der, password);
  return der;
}

// Removes `text` up to the end of `delimiter`, and returns the part before the delimiter.
std::optional<std::string_view> TakeThrough(std::string_view& text, std::string_view delimiter) {
  const size_t at = text.find(delimiter);
  if (at == text.npos) return std::nullopt;
  const std::string_view before = text.substr(0, at);
  text.remove_prefix(at + delimiter.size());
  return before;
}

struct PemBlock {
  std::string_view label;
  std::string body;
};

absl::StatusOr<std::vector<PemBlock>> SplitPem(std::string_view text) {
  std::vector<PemBlock> blocks;
  while (TakeThrough(text, "-----BEGIN ")) {
    const std::optional<std::string_view> label = TakeThrough(text, "-----");
    const std::optional<std::string_view> body = TakeThrough(text, "-----END ");
    if (!label || !body || body->find("-----") != body->npos) return DamagedPem();
    blocks.push_back({*label, CompactPemBody(*body)});
  }
  return blocks;
}

// The format of `openssl x509 -trustout`. Bundles also use it for distrusted authorities, so a
// certificate that has a rejected use, or is trusted only for uses other than TLS, is left out.
absl::Status AddTrustedCertificate(std::string_view body, const StoreAccess& access,
                                   StoreContent& content) {
  ASSIGN_OR_RETURN(const std::string der, DecodePemBody(body));
  const X509Ptr certificate(FromDer(d2i_X509_AUX, der));
  if (certificate == nullptr) return DamagedPem();
  const auto allows = [&certificate](int use) {
    return X509_check_trust(certificate.get(), use, 0) != X509_TRUST_REJECTED;
  };
  if (sk_ASN1_OBJECT_num(X509_get0_reject_objects(certificate.get())) <= 0 &&
      (allows(X509_TRUST_SSL_CLIENT) ||
       (!access.verifies_clients && allows(X509_TRUST_SSL_SERVER)))) {
    content.certificates.push_back(ToDer(i2d_X509, certificate.get()));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<StoreContent> ParsePem(std::string_view text, const StoreAccess& access) {
  StoreContent content{.is_pem = true};
  ASSIGN_OR_RETURN(const std::vector<PemBlock> blocks, SplitPem(text));
  for (const auto& [label, body] : blocks) {
    if (label == "CERTIFICATE" || label == "X509 CERTIFICATE") {
      ASSIGN_OR_RETURN(content.certificates.emplace_back(), DecodePemBody(body));
    } else if (label == "TRUSTED CERTIFICATE") {
      RETURN_IF_ERROR(AddTrustedCertificate(body, access, content));
    } else if (label.ends_with("PRIVATE KEY") && access.keys) {
      ASSIGN_OR_RETURN(content.keys.emplace_back(), DecodePemKey(label, body, *access.keys));
    }
  }
  content.trusted = content.certificates;
  return content;
}

absl::StatusOr<std::vector<std::string>> ParsePemRevocationLists(std::string_view text) {
  std::vector<std::string> lists;
  ASSIGN_OR_RETURN(const std::vector<PemBlock> blocks, SplitPem(text));
  for (const auto& [label, body] : blocks) {
    if (label != "X509 CRL") return ConfigError("has a PEM block that is not an X509 CRL");
    ASSIGN_OR_RETURN(lists.emplace_back(), DecodePemBody(body));
  }
  return lists;
}

}  // namespace garam::tls
