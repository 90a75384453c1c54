#include "security/tls/verification.h"

#include <openssl/err.h>

#include "security/tls/revocation_lists.h"

namespace garam::tls {
namespace {

void FreeCertificates(STACK_OF(X509) * certificates) { sk_X509_pop_free(certificates, X509_free); }
using CertificateStack = Owned<STACK_OF(X509), FreeCertificates>;

bool IsSignedBy(X509* certificate, const X509* issuer) {
  ERR_set_mark();
  EVP_PKEY* const key = X509_get0_pubkey(issuer);
  const bool is_signed = key != nullptr && X509_verify(certificate, key) == 1;
  ERR_pop_to_mark();
  return is_signed;
}

// OpenSSL ends a chain at a certificate whose subject equals its issuer. This appends the trusted
// certificate that has signed it. Building the chain is OpenSSL's first step, so it then checks the
// extensions, key sizes, revocation, signatures, dates and name constraints of both certificates.
bool AppendTrustedIssuer(X509_STORE_CTX* verification) {
  X509* const last = X509_STORE_CTX_get_current_cert(verification);
  if (!IsMistakenForSelfSigned(last)) return false;
  const CertificateStack trusted(
      X509_STORE_CTX_get1_certs(verification, X509_get_issuer_name(last)));
  for (int i = 0; i < sk_X509_num(trusted.get()); ++i) {
    X509* const issuer = sk_X509_value(trusted.get(), i);
    // OpenSSL evaluates the trust settings of the system's store only while it builds a chain.
    const bool is_restricted =
        X509_get0_reject_objects(issuer) != nullptr || X509_get0_trust_objects(issuer) != nullptr;
    const bool has_expired = X509_cmp_current_time(X509_get0_notAfter(issuer)) <= 0;
    if (is_restricted || has_expired || !IsSignedBy(last, issuer)) continue;
    return X509_add_cert(X509_STORE_CTX_get0_chain(verification), issuer, X509_ADD_FLAG_UP_REF) ==
           1;
  }
  return false;
}

}  // namespace

int VerifyChain(X509_STORE_CTX* verification, void* revocations) {
  const auto lists =
      revocations == nullptr ? nullptr : static_cast<const RevocationFile*>(revocations)->lists();
  if (lists != nullptr) lists->ApplyTo(verification);
  if (X509_verify_cert(verification) != 1) return 0;
  ERR_clear_error();  // A resolved error may have left entries.
  return 1;
}

bool ResolveVerifyError(X509_STORE_CTX* verification) {
  const int error = X509_STORE_CTX_get_error(verification);
  bool resolved = false;
  if (error == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT) {
    resolved = AppendTrustedIssuer(verification);
  } else if (IsRevocationListError(error)) {
    // A certificate in the trust store needs no list: its issuer is not part of the chain.
    resolved = X509_STORE_CTX_get_error_depth(verification) >=
               X509_STORE_CTX_get_num_untrusted(verification);
  }
  if (resolved) X509_STORE_CTX_set_error(verification, X509_V_OK);
  return resolved;
}

bool IsMistakenForSelfSigned(X509* certificate) {
  return (X509_get_extension_flags(certificate) & EXFLAG_SS) != 0 &&
         !IsSignedBy(certificate, certificate);
}

}  // namespace garam::tls
