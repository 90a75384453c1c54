// Adapts OpenSSL's verification of a peer's chain to the trust rules of Java. Only security/tls/
// includes this header.
//
// Threads: any.
#pragma once

#include "security/tls/openssl.h"

namespace garam::tls {

// For SSL_CTX_set_cert_verify_callback. `revocations` is a RevocationFile, or null.
int VerifyChain(X509_STORE_CTX* verification, void* revocations);

// For the error that OpenSSL is reporting to a verification callback. Returns whether the error is
// resolved, so that OpenSSL may continue with its other checks.
bool ResolveVerifyError(X509_STORE_CTX* verification);

// Whether OpenSSL treats the certificate as self-signed, although another key has signed it. Such a
// certificate has the subject of its authority, and no key identifiers.
bool IsMistakenForSelfSigned(X509* certificate);

}  // namespace garam::tls
