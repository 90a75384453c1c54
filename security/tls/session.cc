#include "security/tls/session.h"

#include <openssl/err.h>
#include <openssl/rand.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "common/check.h"
#include "security/tls/handshake_errors.h"
#include "security/tls/openssl.h"
#include "security/tls/revocation_lists.h"
#include "security/tls/socket_buffers.h"
#include "security/tls/verification.h"

namespace garam::tls {
namespace {

constexpr size_t kRecordBytes = SSL3_RT_MAX_PLAIN_LENGTH;
// A peer may send each byte in a record of its own, and the caller is an event loop.
constexpr int kRecordsPerReadMax = 256;
// A handshake step that has received this much gives way to other connections.
constexpr size_t kHandshakeStepBytes = 128 << 10;
// A key update costs an event loop as much as many kilobytes of data, so a peer must earn it.
constexpr uint64_t kFreeControlMessages = 32;
constexpr uint64_t kBytesPerControlMessage = 1 << 20;

// A position in the caller's pieces.
class PieceCursor {
 public:
  explicit PieceCursor(std::span<const iovec> pieces) : pieces_(pieces) {
    for (const iovec& piece : pieces) left_ += piece.iov_len;
  }

  size_t left() const { return left_; }

  // The bytes up to the end of the current piece. left() must be above 0.
  std::span<char> Front() {
    while (offset_ >= pieces_.front().iov_len) {
      offset_ -= pieces_.front().iov_len;
      pieces_ = pieces_.subspan(1);
    }
    return std::span(static_cast<char*>(pieces_.front().iov_base), pieces_.front().iov_len)
        .subspan(offset_);
  }

  void Advance(size_t bytes) {
    offset_ += bytes;
    left_ -= bytes;
  }

  // Takes the bytes of a full record, or all that are left. Copies only if they span pieces.
  std::span<const char> TakeRecord(std::array<char, kRecordBytes>& scratch) {
    const size_t size = std::min(left_, kRecordBytes);
    if (const std::span<char> front = Front(); front.size() >= size) {
      Advance(size);
      return front.first(size);
    }
    for (size_t copied = 0; copied < size;) {
      const std::span<char> front = Front();
      const size_t bytes = std::min(front.size(), size - copied);
      std::memcpy(scratch.data() + copied, front.data(), bytes);
      Advance(bytes);
      copied += bytes;
    }
    return std::span(scratch).first(size);
  }

 private:
  std::span<const iovec> pieces_;
  size_t offset_ = 0;
  size_t left_ = 0;
};

// SSL_get_error needs an empty queue, and looking is cheaper than clearing.
void ClearStaleErrors() {
  if (ERR_peek_error() != 0) ERR_clear_error();
}

}  // namespace

class Session::State {
 public:
  State(std::shared_ptr<const Context> context, int socket, std::string server_name)
      : context_(std::move(context)), server_name_(std::move(server_name)), buffers_(socket) {}

  ~State() {
    if (!established_ || !error_.ok() || buffers_.has_output()) return;
    SSL_shutdown(ssl_.get());
    ClearStaleErrors();
    buffers_.Flush();
  }

  absl::StatusOr<Wait> Handshake();
  absl::StatusOr<size_t> Read(std::span<iovec> space);
  absl::StatusOr<size_t> Write(std::span<iovec> pieces);

  Wait wait() const { return wait_; }
  bool has_buffered_input() const {
    if (!error_.ok()) return true;
    return established_ &&
           (buffers_.has_input() || SSL_pending(ssl_.get()) > 0 || !buffers_.input_status().ok());
  }
  // Null until the handshake has succeeded.
  SSL* established_ssl() const { return established_ ? ssl_.get() : nullptr; }

 private:
  Role role() const { return context_->role(); }
  absl::Status CheckFirstBytes();
  absl::Status Begin();
  absl::StatusOr<Wait> Step();
  absl::Status ExplainFailedStep(int error);
  absl::Status StatusAfterFailure();
  absl::Status EncryptBatch(PieceCursor& cursor);
  absl::Status ExplainFailedSend();
  absl::Status CheckUsable();
  static int OnVerify(int verified, X509_STORE_CTX* verification);
  static void OnMessage(int, int, int type, const void*, size_t, SSL* ssl, void*);

  const std::shared_ptr<const Context> context_;
  const std::string server_name_;
  SocketBuffers buffers_;
  Owned<SSL, SSL_free> ssl_;  // A server makes it when the client has begun with TLS.
  bool established_ = false;
  Wait wait_ = Wait::kNone;
  absl::Status error_;  // Ends both directions. The end of one direction is in `buffers_`.
  std::string verify_error_;
  // The leading bytes of the next Write that are already encrypted. They count as written once the
  // socket has taken their records, because the caller would otherwise not call again.
  size_t encrypted_bytes_ = 0;
  uint64_t read_bytes_ = 0;
  uint64_t written_bytes_ = 0;
  uint64_t control_messages_ = 0;
  uint64_t checked_lists_version_ = 0;
};

int Session::State::OnVerify(int verified, X509_STORE_CTX* verification) {
  const auto* ssl = static_cast<SSL*>(
      X509_STORE_CTX_get_ex_data(verification, SSL_get_ex_data_X509_STORE_CTX_idx()));
  State& self = *static_cast<State*>(SSL_get_app_data(ssl));
  // OpenSSL cannot check the revocation of an intermediate CA that is in the trust store.
  const RevocationFile* const revocations = self.context_->revocations();
  if (verified == 1 && revocations != nullptr &&
      revocations->lists()->Contains(X509_STORE_CTX_get_current_cert(verification))) {
    X509_STORE_CTX_set_error(verification, X509_V_ERR_CERT_REVOKED);
    verified = 0;
  }
  if (verified != 1) {
    if (ResolveVerifyError(verification)) return 1;
    self.verify_error_ = ExplainVerifyError(self.role(), verification);
    return 0;
  }
  if (!self.context_->verify_host_name_ || X509_STORE_CTX_get_error_depth(verification) > 0) {
    return 1;
  }
  const Certificate certificate = Describe(X509_STORE_CTX_get0_cert(verification));
  if (CoversHost(certificate, self.server_name_)) return 1;
  self.verify_error_ = ExplainUncoveredHost(certificate, self.server_name_);
  X509_STORE_CTX_set_error(verification, X509_V_ERR_HOSTNAME_MISMATCH);
  return 0;
}

// Counts key updates, session tickets, and the alerts with which renegotiation is refused.
void Session::State::OnMessage(int, int, int type, const void*, size_t, SSL* ssl, void*) {
  if (type != SSL3_RT_HANDSHAKE && type != SSL3_RT_ALERT) return;
  State& self = *static_cast<State*>(SSL_get_app_data(ssl));
  const uint64_t earned = (self.read_bytes_ + self.written_bytes_) / kBytesPerControlMessage;
  if (++self.control_messages_ <= kFreeControlMessages + earned) return;
  self.buffers_.EndInput(absl::UnavailableError("the peer has sent too many TLS control messages"));
}

// A peer that does not speak TLS gets no alert: a Kafka client would read it as a size of 352 MB.
absl::Status Session::State::CheckFirstBytes() {
  if (buffers_.has_received()) return absl::OkStatus();
  const std::string_view first = buffers_.Input();
  if (first.empty()) return absl::OkStatus();
  const std::optional<std::string> explanation = ExplainFirstBytes(role(), first);
  return explanation ? absl::UnauthenticatedError(*explanation) : absl::OkStatus();
}

absl::Status Session::State::Begin() {
  ssl_.reset(SSL_new(context_->native_.get()));
  BIO* const bio = ssl_ != nullptr ? buffers_.MakeBio() : nullptr;
  if (bio == nullptr) return absl::UnavailableError("cannot start TLS: " + TakeOpenSslError());
  SSL_set_bio(ssl_.get(), bio, bio);
  SSL_set_app_data(ssl_.get(), this);
  SSL_set_verify(ssl_.get(), SSL_get_verify_mode(ssl_.get()), OnVerify);
  if (role() == Role::kServer) {
    SSL_set_accept_state(ssl_.get());
    return absl::OkStatus();
  }
  SSL_set_connect_state(ssl_.get());
  // Proxies route by this name. RFC 6066 forbids addresses and a trailing dot.
  const std::string name = server_name_.substr(0, server_name_.find_last_not_of('.') + 1);
  if (!name.empty() && !name.starts_with('[') && ParseAddress(name) == nullptr) {
    SSL_set_tlsext_host_name(ssl_.get(), name.c_str());
  }
  return absl::OkStatus();
}

absl::Status Session::State::ExplainFailedStep(int error) {
  if (error == SSL_ERROR_ZERO_RETURN) return ExplainEarlyClose(role(), true, ClosedByPeer());
  const unsigned long reason = ERR_peek_last_error();
  ERR_clear_error();
  return absl::UnauthenticatedError(verify_error_.empty() ? ExplainOpenSslError(role(), reason)
                                                          : verify_error_);
}

absl::StatusOr<Session::Wait> Session::State::Step() {
  buffers_.AllowReceiving(kHandshakeStepBytes);
  RETURN_IF_ERROR(CheckFirstBytes());
  // Until the first bytes have been checked, OpenSSL must not receive by itself.
  if (!buffers_.has_received()) buffers_.AllowReceiving(0);
  if (ssl_ == nullptr && (role() == Role::kClient || buffers_.has_received())) {
    RETURN_IF_ERROR(Begin());
  }
  int error = SSL_ERROR_WANT_READ;
  if (ssl_ != nullptr) {
    ClearStaleErrors();
    error = SSL_get_error(ssl_.get(), SSL_do_handshake(ssl_.get()));
  }
  const bool flushed = buffers_.Flush();  // After a failure, this sends the alert.
  if (error != SSL_ERROR_NONE && error != SSL_ERROR_WANT_READ) return ExplainFailedStep(error);
  if (!buffers_.output_status().ok()) {
    if (error == SSL_ERROR_NONE) return ExplainFailedSend();
    return ExplainEarlyClose(role(), buffers_.has_received(), buffers_.output_status());
  }
  if (!flushed) return Wait::kWritable;
  if (error == SSL_ERROR_NONE) return Wait::kNone;
  if (buffers_.input_status().ok()) return Wait::kReadable;
  return ExplainEarlyClose(role(), buffers_.has_received(), buffers_.input_status());
}

absl::StatusOr<Session::Wait> Session::State::Handshake() {
  RETURN_IF_ERROR(error_);
  if (established_) return Wait::kNone;
  const absl::StatusOr<Wait> wait = Step();
  if (!wait.ok()) return error_ = wait.status();
  wait_ = *wait;
  established_ = wait_ == Wait::kNone;
  if (established_) SSL_set_msg_callback(ssl_.get(), OnMessage);
  return wait_;
}

// For a read or a write that has failed. The result is ok if the call only lacks input.
absl::Status Session::State::StatusAfterFailure() {
  const int error = SSL_get_error(ssl_.get(), 0);
  if (error == SSL_ERROR_ZERO_RETURN) buffers_.EndInput(ClosedByPeer());
  if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_ZERO_RETURN) return absl::OkStatus();
  const unsigned long reason = ERR_peek_last_error();
  if (role() == Role::kClient && read_bytes_ == 0 && IsPeerAlert(reason)) {
    return ExplainFailedStep(error);
  }
  return absl::UnavailableError("TLS error: " + TakeOpenSslError());
}

// Ends the session if reloaded lists revoke a certificate of the peer's chain.
absl::Status Session::State::CheckUsable() {
  const RevocationFile* const revocations = context_->revocations();
  if (revocations == nullptr || !established_ || !error_.ok()) return error_;
  const uint64_t version = revocations->version();
  if (std::exchange(checked_lists_version_, version) == version) return absl::OkStatus();
  const STACK_OF(X509)* const chain = SSL_get0_verified_chain(ssl_.get());
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    X509* const certificate = sk_X509_value(chain, i);
    if (!revocations->lists()->Contains(certificate)) continue;
    return error_ = absl::UnavailableError(fmt::format("the certificate {} has been revoked",
                                                       Quoted(Describe(certificate).subject)));
  }
  return absl::OkStatus();
}

absl::StatusOr<size_t> Session::State::Read(std::span<iovec> space) {
  RETURN_IF_ERROR(CheckUsable());
  if (!established_) return size_t{0};
  PieceCursor cursor(space);
  const size_t capacity = cursor.left();
  // The bound ends the call if the peer pads its records.
  buffers_.AllowReceiving(2 * capacity + SocketBuffers::kBatchBytes);
  ClearStaleErrors();
  for (int records = 0; records < kRecordsPerReadMax && cursor.left() > 0; ++records) {
    const std::span<char> front = cursor.Front();
    size_t bytes = 0;
    if (SSL_read_ex(ssl_.get(), front.data(), front.size(), &bytes) != 1) {
      error_ = StatusAfterFailure();
      break;
    }
    cursor.Advance(bytes);
    read_bytes_ += bytes;
  }
  // An alert that does not fit leaves with the next Write, so a read never waits to write.
  if (encrypted_bytes_ == 0) buffers_.Flush();
  const size_t total = capacity - cursor.left();
  wait_ = cursor.left() > 0 ? Wait::kReadable : Wait::kNone;
  if (total > 0 || capacity == 0) return total;
  RETURN_IF_ERROR(error_);
  RETURN_IF_ERROR(buffers_.input_status());
  return total;
}

absl::Status Session::State::EncryptBatch(PieceCursor& cursor) {
  std::array<char, kRecordBytes> scratch;
  while (cursor.left() > 0 && encrypted_bytes_ < SocketBuffers::kBatchBytes) {
    const std::span<const char> record = cursor.TakeRecord(scratch);
    size_t bytes = 0;
    if (SSL_write_ex(ssl_.get(), record.data(), record.size(), &bytes) != 1) {
      // OpenSSL cannot write while it has only a part of a handshake message.
      const absl::Status status = StatusAfterFailure();
      return status.ok() ? absl::UnavailableError("incomplete TLS control message") : status;
    }
    encrypted_bytes_ += bytes;
  }
  return absl::OkStatus();
}

// A server that has rejected the client's certificate sends an alert before it closes.
absl::Status Session::State::ExplainFailedSend() {
  if (role() == Role::kClient && read_bytes_ == 0) {
    buffers_.AllowReceiving(SocketBuffers::kBatchBytes);
    char byte = 0;
    size_t bytes = 0;
    if (SSL_peek_ex(ssl_.get(), &byte, 1, &bytes) != 1) error_ = StatusAfterFailure();
    RETURN_IF_ERROR(error_);
  }
  return buffers_.output_status();
}

absl::StatusOr<size_t> Session::State::Write(std::span<iovec> pieces) {
  RETURN_IF_ERROR(CheckUsable());
  if (!established_) return size_t{0};
  PieceCursor cursor(pieces);
  const size_t offered = cursor.left();
  buffers_.AllowReceiving(SocketBuffers::kBatchBytes);
  ClearStaleErrors();
  while (buffers_.Flush()) {
    const size_t sent = std::min(encrypted_bytes_, cursor.left());
    encrypted_bytes_ -= sent;
    written_bytes_ += sent;
    cursor.Advance(sent);
    if (cursor.left() == 0) break;
    PieceCursor ahead = cursor;
    error_ = EncryptBatch(ahead);
    RETURN_IF_ERROR(error_);
  }
  if (!buffers_.output_status().ok() && cursor.left() == offered) return ExplainFailedSend();
  wait_ = cursor.left() > 0 ? Wait::kWritable : Wait::kNone;
  return offered - cursor.left();
}

Session::Session(std::shared_ptr<const Context> context, int socket, std::string server_name)
    : state_(std::make_unique<State>(std::move(context), socket, std::move(server_name))) {}

Session::~Session() = default;

absl::StatusOr<Session::Wait> Session::Handshake() { return state_->Handshake(); }
absl::StatusOr<size_t> Session::Read(std::span<iovec> space) { return state_->Read(space); }
absl::StatusOr<size_t> Session::Write(std::span<iovec> pieces) { return state_->Write(pieces); }
Session::Wait Session::wait() const { return state_->wait(); }
bool Session::has_buffered_input() const { return state_->has_buffered_input(); }

std::optional<Certificate> Session::PeerCertificate() const {
  const SSL* ssl = state_->established_ssl();
  const X509* certificate = ssl != nullptr ? SSL_get0_peer_certificate(ssl) : nullptr;
  if (certificate == nullptr || SSL_get_verify_result(ssl) != X509_V_OK) return std::nullopt;
  return Describe(certificate);
}

std::string Session::ChannelBinding() const {
  constexpr std::string_view kLabel = "EXPORTER-Channel-Binding";
  std::array<unsigned char, 32> value{};
  SSL* const ssl = state_->established_ssl();
  // Without the extended master secret, an attacker can give two TLSv1.2 sessions the same keys.
  const bool is_unique =
      ssl != nullptr && (SSL_version(ssl) >= TLS1_3_VERSION || SSL_get_extms_support(ssl) == 1);
  if (!is_unique || SSL_export_keying_material(ssl, value.data(), value.size(), kLabel.data(),
                                               kLabel.size(), BytesOf(""), 0, 1) != 1) {
    GARAM_CHECK(RAND_bytes(value.data(), value.size()) == 1);
  }
  return {value.begin(), value.end()};
}

}  // namespace garam::tls
