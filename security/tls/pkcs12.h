// The parts of PKCS12 that reading and writing share. Only security/tls/ includes this header.
#pragma once

#include <openssl/pkcs12.h>

#include "security/tls/openssl.h"

namespace garam::tls {

inline void FreeSafes(STACK_OF(PKCS7) * safes) { sk_PKCS7_pop_free(safes, PKCS7_free); }
inline void FreeBags(STACK_OF(PKCS12_SAFEBAG) * bags) {
  sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
}

using Pkcs12Ptr = Owned<PKCS12, PKCS12_free>;
using SafesPtr = Owned<STACK_OF(PKCS7), FreeSafes>;
using BagsPtr = Owned<STACK_OF(PKCS12_SAFEBAG), FreeBags>;

// Java trusts a certificate without a key only if its bag has this attribute.
inline constexpr char kJavaTrustedKeyUsage[] = "2.16.840.1.113894.746875.1.1";

}  // namespace garam::tls
