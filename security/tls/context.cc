#include "security/tls/context.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "security/tls/algorithms.h"
#include "security/tls/credentials.h"
#include "security/tls/revocation_file.h"
#include "security/tls/verification.h"

namespace garam::tls {
namespace {

void SetOptions(SSL_CTX* native) {
  // A resumed session would skip the checks against a reloaded trust store or revocation list.
  SSL_CTX_set_options(native, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET | SSL_OP_NO_COMPRESSION |
                                  SSL_OP_CIPHER_SERVER_PREFERENCE);
  SSL_CTX_set_session_cache_mode(native, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(native, 0);
  SSL_CTX_set_mode(native, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
}

absl::Status SetAlgorithms(SSL_CTX* native, const Settings& settings) {
  ASSIGN_OR_RETURN(const Algorithms algorithms, AlgorithmsOf(settings));
  SSL_CTX_set_min_proto_version(native, algorithms.tls12 ? TLS1_2_VERSION : TLS1_3_VERSION);
  SSL_CTX_set_max_proto_version(native, algorithms.tls13 ? TLS1_3_VERSION : TLS1_2_VERSION);
  bool accepted = true;
  if (!algorithms.tls12_ciphers.empty()) {
    // DHE is expensive, so a client can choose it only if the operator has listed it.
    SSL_CTX_set_dh_auto(native, 1);
    accepted = SSL_CTX_set_cipher_list(native, algorithms.tls12_ciphers.c_str()) == 1;
  }
  if (accepted && !algorithms.tls13_ciphers.empty()) {
    accepted = SSL_CTX_set_ciphersuites(native, algorithms.tls13_ciphers.c_str()) == 1;
  }
  if (accepted) return absl::OkStatus();
  return ConfigError("OpenSSL rejects ssl.cipher.suites: {}", TakeOpenSslError());
}

absl::Status SetKey(SSL_CTX* native, const Credentials& credentials, const std::string& store) {
  if (EVP_PKEY_is_a(credentials.key.get(), "DSA") == 1) {
    return ConfigError("{} has a DSA key, which TLS no longer uses: run keytool with -keyalg RSA",
                       store);
  }
  bool accepted = SSL_CTX_use_certificate(native, credentials.chain.front().get()) == 1 &&
                  SSL_CTX_use_PrivateKey(native, credentials.key.get()) == 1;
  for (size_t i = 1; accepted && i < credentials.chain.size(); ++i) {
    accepted = SSL_CTX_add1_chain_cert(native, credentials.chain[i].get()) == 1;
  }
  if (accepted) return absl::OkStatus();
  return ConfigError(
      "OpenSSL rejects a certificate in {} ({}): use EC or 2048-bit RSA keys, and SHA-256", store,
      TakeOpenSslError());
}

absl::Status SetTrust(SSL_CTX* native, const std::vector<X509Ptr>& trusted) {
  bool accepted = !trusted.empty() || SSL_CTX_set_default_verify_paths(native) == 1;
  for (const X509Ptr& each : trusted) {
    accepted = accepted && X509_STORE_add_cert(SSL_CTX_get_cert_store(native), each.get()) == 1;
  }
  if (!accepted) return ConfigError("OpenSSL rejects the trust store: {}", TakeOpenSslError());
  // As in Java, every certificate in the trust store is an anchor, even if it is not self-signed.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(native), X509_V_FLAG_PARTIAL_CHAIN);
  return absl::OkStatus();
}

// A Java client selects its certificate by this list. Without the list, it sends any.
void AnnounceAuthorities(SSL_CTX* native, const std::vector<X509Ptr>& trusted) {
  constexpr size_t kAnnouncedBytesMax = 8 << 10;
  size_t bytes = 0;
  for (const X509Ptr& each : trusted) {
    bytes += ToDer<X509_NAME>(i2d_X509_NAME, X509_get_subject_name(each.get())).size();
  }
  if (bytes > kAnnouncedBytesMax) return;
  for (const X509Ptr& each : trusted) SSL_CTX_add_client_CA(native, each.get());
}

int VerifyModeOf(Role role, ClientAuth client_auth) {
  if (role == Role::kClient || client_auth == ClientAuth::kRequested) return SSL_VERIFY_PEER;
  if (client_auth == ClientAuth::kNone) return SSL_VERIFY_NONE;
  return SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
}

}  // namespace

absl::StatusOr<std::shared_ptr<const Context>> Context::Make(Role role, const Settings& settings,
                                                             const StoreFiles& files,
                                                             const Context* previous) {
  ASSIGN_OR_RETURN(const Credentials credentials, ParseCredentials(settings, files));
  if (role == Role::kServer && credentials.key == nullptr) {
    if (!settings.keystore_location.empty()) return MissingKeyError(KeyStoreName(settings));
    return ConfigError(
        "a TLS listener needs a key and a certificate: set ssl.keystore.location, or "
        "ssl.keystore.key and ssl.keystore.certificate.chain");
  }
  ERR_clear_error();
  auto context = std::make_shared<Context>();
  context->role_ = role;
  context->verify_host_name_ = role == Role::kClient && settings.verify_host_name;
  context->native_.reset(SSL_CTX_new(TLS_method()), SSL_CTX_free);
  SSL_CTX* const native = context->native_.get();
  if (native == nullptr) return ConfigError("cannot set up OpenSSL: {}", TakeOpenSslError());
  SetOptions(native);
  RETURN_IF_ERROR(SetAlgorithms(native, settings));
  if (credentials.key != nullptr) {
    RETURN_IF_ERROR(SetKey(native, credentials, KeyStoreName(settings)));
    context->certificate_ = Describe(credentials.chain.front().get());
    context->is_mistaken_for_self_signed_ =
        IsMistakenForSelfSigned(credentials.chain.front().get());
  }
  if (previous != nullptr && previous->revocations_ != nullptr &&
      previous->revocations_->path() == settings.crl_location) {
    context->revocations_ = previous->revocations_;
  } else if (!settings.crl_location.empty()) {
    ASSIGN_OR_RETURN(context->revocations_, RevocationFile::Open(settings.crl_location));
  }
  SSL_CTX_set_cert_verify_callback(native, VerifyChain, context->revocations());
  const int mode = VerifyModeOf(role, settings.client_auth);
  SSL_CTX_set_verify(native, mode, nullptr);
  if (mode != SSL_VERIFY_NONE) RETURN_IF_ERROR(SetTrust(native, credentials.trusted));
  if (role == Role::kServer) AnnounceAuthorities(native, credentials.trusted);
  for (const X509Ptr& each : credentials.trusted) context->trusted_.push_back(Describe(each.get()));
  context->material_ = ToKeyMaterial(credentials);
  return std::shared_ptr<const Context>(std::move(context));
}

}  // namespace garam::tls
