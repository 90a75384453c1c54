#include "security/http/digests.h"

#include <openssl/err.h>
#include <openssl/evp.h>

#include <array>

#include "common/check.h"

namespace garam::http_client {

std::string Sha256(std::string_view bytes) {
  std::array<unsigned char, 32> digest{};
  const int result =
      EVP_Digest(bytes.data(), bytes.size(), digest.data(), nullptr, EVP_sha256(), nullptr);
  GARAM_CHECK(result == 1);
  return {digest.begin(), digest.end()};
}

absl::StatusOr<Md5> Md5::Begin() {
  Md5 md5;
  md5.context_.reset(EVP_MD_CTX_new(), &EVP_MD_CTX_free);
  if (md5.context_ != nullptr && EVP_DigestInit_ex(md5.context_.get(), EVP_md5(), nullptr) == 1) {
    return md5;
  }
  ERR_clear_error();
  return absl::FailedPreconditionError("OpenSSL does not provide MD5 on this system");
}

void Md5::Add(std::string_view bytes) {
  const int result = EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size());
  GARAM_CHECK(result == 1);
}

std::string Md5::Finish() {
  std::array<unsigned char, 16> digest{};
  const int result = EVP_DigestFinal_ex(context_.get(), digest.data(), nullptr);
  GARAM_CHECK(result == 1);
  return {digest.begin(), digest.end()};
}

}  // namespace garam::http_client
