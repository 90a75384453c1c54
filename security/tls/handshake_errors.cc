#include "security/tls/handshake_errors.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>

#include "absl/strings/str_join.h"
#include "security/tls/openssl.h"
#include "security/tls/plaintext_advice.h"
#include "security/tls/revocation_lists.h"
#include "security/tls/verification.h"

namespace garam::tls {
namespace {

std::string_view PeerOf(Role role) { return role == Role::kServer ? "client" : "server"; }

bool IsHttpRequest(std::string_view bytes) {
  constexpr std::string_view kMethods[] = {"GET ",    "HEAD ",    "POST ",  "PUT ",
                                           "DELETE ", "OPTIONS ", "PATCH ", "PRI * "};
  return std::ranges::any_of(kMethods, [&](auto method) { return bytes.starts_with(method); });
}

std::string ExplainAlert(Role role, int alert) {
  const std::string_view peer = PeerOf(role);
  const std::string_view own = role == Role::kServer ? "server" : "client";
  const auto line = [&](std::string_view cause, std::string_view remedy) {
    // OpenSSL 3.0 has no description for this alert.
    const char* name = alert == SSL_AD_CERTIFICATE_REQUIRED ? "certificate required"
                                                            : SSL_alert_desc_string_long(alert);
    return fmt::format("the {} {} (TLS alert: {}): {}", peer, cause, name, remedy);
  };
  switch (alert) {
    case SSL_AD_UNKNOWN_CA:
      return line(fmt::format("does not trust the {}'s certificate", own),
                  fmt::format("add the certificate's CA to the {}'s trust store", peer));
    case SSL_AD_CERTIFICATE_EXPIRED:
      return line(
          fmt::format("finds that the {}'s certificate has expired", own),
          fmt::format("renew the certificate, or check the clocks and the {}'s revocation lists",
                      peer));
    case SSL_AD_CERTIFICATE_REVOKED:
      return line(fmt::format("finds that the {}'s certificate has been revoked", own),
                  "use a new certificate");
    case SSL_AD_CERTIFICATE_REQUIRED:
      return line("requires a client certificate", "set ssl.keystore.location");
    case SSL_AD_BAD_CERTIFICATE:
    case SSL_AD_CERTIFICATE_UNKNOWN:
    case SSL_AD_UNSUPPORTED_CERTIFICATE:
      return line(fmt::format("has rejected the {}'s certificate", own),
                  role == Role::kServer
                      ? "check that the client's trust store has the CA, and that the certificate "
                        "has the name to which the client connects"
                      : "set ssl.keystore.location to a certificate that the server trusts");
    case SSL_AD_PROTOCOL_VERSION:
      return line("supports none of the enabled TLS versions",
                  "compare ssl.enabled.protocols on both sides");
    case SSL_AD_HANDSHAKE_FAILURE:
    case SSL_AD_INSUFFICIENT_SECURITY:
      return line("has refused the handshake",
                  "compare ssl.cipher.suites on both sides, and check whether the server requires "
                  "a client certificate");
    default:
      return line("has ended the handshake", fmt::format("see the {}'s log", peer));
  }
}

}  // namespace

std::optional<std::string> ExplainFirstBytes(Role role, std::string_view bytes) {
  if (bytes.front() == SSL3_RT_HANDSHAKE || bytes.front() == SSL3_RT_ALERT) return std::nullopt;
  if (role == Role::kClient) {
    return fmt::format("the server did not respond with TLS: use the port of a TLS listener, or {}",
                       kPlaintextAdvice);
  }
  // A Kafka request begins with its size, and a client's first one is far below 16 MiB.
  if (bytes.front() == '\0') {
    return "the client sent a plaintext Kafka request to a TLS port: set security.protocol to SSL "
           "or SASL_SSL in the client";
  }
  if (IsHttpRequest(bytes)) {
    return "the client sent plain HTTP to a TLS port: use https:// and the HTTP listener's port";
  }
  return "the client did not begin with a TLS handshake: enable TLS in the client, or use the port "
         "of a plaintext listener";
}

std::string ExplainVerifyError(Role role, X509_STORE_CTX* verification) {
  const X509* const leaf = X509_STORE_CTX_get0_cert(verification);
  X509* const current = X509_STORE_CTX_get_current_cert(verification);
  const Certificate culprit = Describe(current != nullptr ? current : leaf);
  std::string name =
      fmt::format("the {}'s certificate {}", PeerOf(role), Quoted(Describe(leaf).subject));
  if (X509_STORE_CTX_get_error_depth(verification) > 0) {
    name = fmt::format("the CA {} of {}", Quoted(culprit.subject), name);
  }
  const int error = X509_STORE_CTX_get_error(verification);
  if (IsRevocationListError(error)) {
    return fmt::format(
        "{} cannot be checked for revocation ({}): put a current list of the CA {} into {}", name,
        X509_verify_cert_error_string(error), Quoted(culprit.issuer), kCrlLocationKey);
  }
  switch (error) {
    case X509_V_ERR_CERT_REVOKED:
      return fmt::format("{} has been revoked by the CA {}: issue a new one", name,
                         Quoted(culprit.issuer));
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
      return fmt::format(
          "{} was issued by the unknown CA {}: add that CA to ssl.truststore.location", name,
          Quoted(culprit.issuer));
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
      if (current != nullptr && IsMistakenForSelfSigned(current)) {
        return fmt::format(
            "{} has the same subject as its CA, and cannot be verified: issue it with another "
            "subject, and check that ssl.truststore.location has a valid certificate of that CA",
            name);
      }
      return fmt::format("{} is self-signed and not trusted: add it to ssl.truststore.location",
                         name);
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
      return fmt::format(
          "{} was not signed by the trusted CA {}, but by another with that name: update "
          "ssl.truststore.location",
          name, Quoted(culprit.issuer));
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return fmt::format("{} expired on {}: renew it", name, FormatDate(culprit.not_after_ms));
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return fmt::format("{} is not valid until {}: check the clocks", name,
                         FormatDate(culprit.not_before_ms));
    case X509_V_ERR_INVALID_PURPOSE:
      return fmt::format("{0} is not meant for a {1}: issue it with the extended key usage {1}Auth",
                         name, PeerOf(role));
    default:
      return fmt::format("{} is invalid ({}): issue it again", name,
                         X509_verify_cert_error_string(error));
  }
}

std::string ExplainUncoveredHost(const Certificate& certificate, std::string_view host) {
  return fmt::format(
      "the server's certificate is for {}, not for {}: connect with one of its names, or add the "
      "name to the certificate's subject alternative names",
      Quoted(absl::StrJoin(certificate.names, ", ")), Quoted(host));
}

bool IsPeerAlert(unsigned long error) {
  return ERR_GET_LIB(error) == ERR_LIB_SSL && ERR_GET_REASON(error) > SSL_AD_REASON_OFFSET &&
         ERR_GET_REASON(error) <= SSL_AD_REASON_OFFSET + UINT8_MAX;
}

std::string ExplainOpenSslError(Role role, unsigned long error) {
  if (IsPeerAlert(error)) return ExplainAlert(role, ERR_GET_REASON(error) - SSL_AD_REASON_OFFSET);
  switch (ERR_GET_LIB(error) == ERR_LIB_SSL ? ERR_GET_REASON(error) : 0) {
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
      return "the client sent no certificate, but ssl.client.auth is required: set the client's "
             "ssl.keystore.location to a certificate whose CA is in the server's trust store";
    case SSL_R_UNSUPPORTED_PROTOCOL:
    case SSL_R_VERSION_TOO_LOW:
      return fmt::format(
          "the {} supports none of the enabled TLS versions: compare ssl.enabled.protocols on both "
          "sides",
          PeerOf(role));
    case SSL_R_NO_SHARED_CIPHER:
    case SSL_R_NO_SHARED_SIGNATURE_ALGORITHMS:
      return "the client supports no enabled cipher suite that fits the server's key: compare "
             "ssl.cipher.suites on both sides";
    default:
      const char* reason = ERR_reason_error_string(error);
      return fmt::format("the TLS handshake has failed ({}): check the {}'s TLS settings",
                         reason != nullptr ? reason : "unknown error", PeerOf(role));
  }
}

absl::Status ExplainEarlyClose(Role role, bool has_received, const absl::Status& status) {
  if (role == Role::kServer) {
    if (!has_received) return status;  // A health check.
    return absl::UnauthenticatedError(
        "the client closed the connection during the TLS handshake: check that it trusts the "
        "server's certificate, and see its log");
  }
  // A server that is stopping behaves the same, so the client may retry.
  if (has_received) {
    return absl::UnavailableError("the server closed the connection during the TLS handshake");
  }
  return absl::UnavailableError(fmt::format(
      "the server closed the connection without responding to the TLS handshake: if the port is "
      "a plaintext one, {}",
      kPlaintextAdvice));
}

}  // namespace garam::tls
