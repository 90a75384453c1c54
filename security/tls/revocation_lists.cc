#include "security/tls/revocation_lists.h"

#include <algorithm>
#include <limits>
#include <map>

#include "common/check.h"
#include "common/text/text_file.h"
#include "security/tls/store.h"

namespace garam::tls {

absl::StatusOr<std::shared_ptr<const RevocationLists>> RevocationLists::Parse(
    std::string_view bytes) {
  auto lists = std::make_shared<RevocationLists>();
  const absl::StatusOr<std::string> text = DecodeLines(bytes);
  if (text.ok() && text->find("-----BEGIN ") != std::string::npos) {
    ASSIGN_OR_RETURN(const std::vector<std::string> blocks, ParsePemRevocationLists(*text));
    for (const std::string& der : blocks) RETURN_IF_ERROR(lists->Add(der));
  } else {
    RETURN_IF_ERROR(lists->Add(bytes));
  }
  return std::shared_ptr<const RevocationLists>(std::move(lists));
}

absl::Status RevocationLists::Add(std::string_view der) {
  const unsigned char* at = BytesOf(der);
  const unsigned char* const end = at + der.size();
  do {
    X509_CRL* const list = d2i_X509_CRL(nullptr, &at, end - at);
    if (list == nullptr) {
      return ConfigError("is damaged, or is not a revocation list in PEM or DER format: {}",
                         TakeOpenSslError());
    }
    GARAM_CHECK(sk_X509_CRL_push(lists_.get(), list) > 0);
    if (X509_CRL_get_ext_by_NID(list, NID_delta_crl, -1) >= 0) {
      return ConfigError("has a delta list, which is not supported: use complete lists");
    }
    // Otherwise the first lookup sorts the entries, possibly on an event loop.
    sk_X509_REVOKED_sort(X509_CRL_get_REVOKED(list));
  } while (at < end);
  return absl::OkStatus();
}

void RevocationLists::ApplyTo(X509_STORE_CTX* verification) const {
  X509_STORE_CTX_set0_crls(verification, lists_.get());
  X509_STORE_CTX_set_flags(verification, X509_V_FLAG_CRL_CHECK | X509_V_FLAG_CRL_CHECK_ALL);
}

bool RevocationLists::Contains(X509* certificate) const {
  for (int i = 0; i < sk_X509_CRL_num(lists_.get()); ++i) {
    X509_CRL* const list = sk_X509_CRL_value(lists_.get(), i);
    if (X509_CRL_get0_by_cert(list, nullptr, certificate) == 1) return true;
  }
  return false;
}

std::optional<RevocationExpiry> RevocationLists::NextExpiry() const {
  constexpr int64_t kNever = std::numeric_limits<int64_t>::max();
  // A file may keep an expired list beside its successor, so an authority's last date counts.
  std::map<std::string, int64_t> by_issuer;
  for (int i = 0; i < sk_X509_CRL_num(lists_.get()); ++i) {
    const X509_CRL* const list = sk_X509_CRL_value(lists_.get(), i);
    const ASN1_TIME* const date = X509_CRL_get0_nextUpdate(list);
    int64_t& at_ms = by_issuer[FormatName(X509_CRL_get_issuer(list))];
    at_ms = std::max(at_ms, date == nullptr ? kNever : WallMsOf(date));
  }
  std::optional<RevocationExpiry> next;
  for (const auto& [issuer, at_ms] : by_issuer) {
    if (at_ms < (next ? next->at_ms : kNever)) next = RevocationExpiry{issuer, at_ms};
  }
  return next;
}

bool IsRevocationListError(int error) {
  constexpr int kErrors[] = {
      X509_V_ERR_UNABLE_TO_GET_CRL,     X509_V_ERR_UNABLE_TO_GET_CRL_ISSUER,
      X509_V_ERR_CRL_SIGNATURE_FAILURE, X509_V_ERR_CRL_NOT_YET_VALID,
      X509_V_ERR_CRL_HAS_EXPIRED,       X509_V_ERR_KEYUSAGE_NO_CRL_SIGN,
      X509_V_ERR_DIFFERENT_CRL_SCOPE,   X509_V_ERR_UNHANDLED_CRITICAL_CRL_EXTENSION};
  return std::ranges::contains(kErrors, error);
}

}  // namespace garam::tls
