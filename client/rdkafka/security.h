// Passes a client's TLS and SASL settings to librdkafka.
//
// librdkafka reads neither JKS nor JAAS, so it receives PEM text, a name and a password, or tokens.
//
// Threads: any.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "client/core/security.h"

namespace garam::rdkafka {

struct NativeSecurity {
  client::Properties settings{};  // With librdkafka's names. The values include secrets.
  // The client's certificate with its issuers, or empty. librdkafka sends the issuers only if it
  // reads them from a file.
  std::string chain_pem{};
};

// Reads the key store and the trust store.
absl::StatusOr<NativeSecurity> TranslateSecurity(const client::Security& security);

// Returns an authentication error if an error of librdkafka says that a certificate or a login was
// rejected. librdkafka uses the same codes for a connection that breaks during the handshake, and
// that is not such an error. `error` is a rd_kafka_resp_err_t.
absl::Status RejectedAuthentication(int error, std::string_view reason);

}  // namespace garam::rdkafka
