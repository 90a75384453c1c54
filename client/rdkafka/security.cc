#include "client/rdkafka/security.h"

#include <librdkafka/rdkafka.h>

#include <utility>

#include "client/core/errors.h"
#include "common/status.h"
#include "security/tls/key_material.h"

namespace garam::rdkafka {

absl::StatusOr<NativeSecurity> TranslateSecurity(const client::Security& security) {
  NativeSecurity native;
  client::Properties& settings = native.settings;
  settings["security.protocol"] = NameOf(security.protocol);
  if (UsesTls(security.protocol)) {
    ASSIGN_OR_RETURN(tls::KeyMaterial material, tls::LoadKeyMaterial(security.tls_settings));
    if (!material.trusted_pem.empty()) settings["ssl.ca.pem"] = std::move(material.trusted_pem);
    if (!material.key_pem.empty()) {
      settings["ssl.key.pem"] = std::move(material.key_pem);
      native.chain_pem = std::move(material.chain_pem);
    }
    if (!security.tls_settings.crl_location.empty()) {
      settings["ssl.crl.location"] = security.tls_settings.crl_location;
    }
    settings["ssl.endpoint.identification.algorithm"] =
        security.tls_settings.verify_host_name ? "https" : "none";
  }
  if (security.login) {
    settings["sasl.mechanisms"] = sasl::NameOf(security.login->mechanism);
    if (security.login->mechanism != sasl::Mechanism::kOAuthBearer) {
      settings["sasl.username"] = security.login->username;
      settings["sasl.password"] = security.login->password;
    }
  }
  return native;
}

absl::Status RejectedAuthentication(int error, std::string_view reason) {
  const auto mentions = [reason](std::string_view text) { return reason.contains(text); };
  if (error == RD_KAFKA_RESP_ERR__AUTHENTICATION &&
      (mentions("Authentication failed") || mentions("invalid_token") ||
       mentions("Unsupported SASL mechanism"))) {
    return client::KafkaError(kafka::ErrorCode::kSaslAuthenticationFailed, reason);
  }
  if (error == RD_KAFKA_RESP_ERR__SSL &&
      (mentions("certificate verify failed") || mentions("SSL alert number"))) {
    std::string message(reason);
    if (mentions("certificate verify failed")) {
      message +=
          "; this command also rejects a broker's certificate that has the same subject as its CA";
    }
    return client::TlsError(message);
  }
  return absl::OkStatus();
}

}  // namespace garam::rdkafka
