// Explains a failed handshake in one line, with the cause and the remedy. Only security/tls/
// includes this header.
//
// Threads: any.
#pragma once

#include <openssl/x509_vfy.h>

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "security/tls/certificate.h"
#include "security/tls/context.h"

namespace garam::tls {

// In all functions, `role` is the local side's.

// Returns nothing if the peer's first bytes may be TLS. `bytes` is not empty.
std::optional<std::string> ExplainFirstBytes(Role role, std::string_view bytes);

// For the error that OpenSSL is reporting to a verification callback.
std::string ExplainVerifyError(Role role, X509_STORE_CTX* verification);
std::string ExplainUncoveredHost(const Certificate& certificate, std::string_view host);

// For an entry of OpenSSL's error queue, which may stand for an alert from the peer.
std::string ExplainOpenSslError(Role role, unsigned long error);
bool IsPeerAlert(unsigned long error);

// The result of a handshake whose connection has ended with `status`.
absl::Status ExplainEarlyClose(Role role, bool has_received, const absl::Status& status);

}  // namespace garam::tls
