#include "broker/peers/auth/peer_login.h"

#include <boost/asio/buffer.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/asio/tls_stream.h"
#include "broker/peers/auth/peer_socket.h"
#include "common/status.h"
#include "security/sasl/scram_keys.h"

namespace garam {

PeerLogin::PeerLogin(ShardLoop& loop, Context context, TcpSocket socket, DoneFn done)
    : loop_(loop),
      context_(std::move(context)),
      socket_(std::move(socket)),
      done_(std::move(done)) {}

void PeerLogin::Connect(PeerRoute route, PeerTarget target) {
  Begin();
  connecting_.emplace(context_.credentials->policy(), route,
                      sasl::SecureRandomBytes(kPeerNonceBytes), target);
  ExchangePlain(connecting_->preamble(), kPeerOfferBytes, &PeerLogin::OnOffer);
}

void PeerLogin::OnOffer() {
  if (absl::Status status = connecting_->OnOffer(input_); !status.ok()) return Finish(status);
  if (!connecting_->used().secret) return OnKey("");
  // The job holds no socket, which only the loop may close.
  context_.pool.Submit([&loop = loop_, login = weak_from_this(), credentials = context_.credentials,
                        salt = connecting_->salt()] {
    if (login.expired()) return;
    loop.Post([login, key = credentials->KeyFor(salt)] {
      if (const auto self = login.lock()) self->OnKey(key);
    });
  });
}

void PeerLogin::OnKey(std::string key) {
  if (!done_) return;
  key_ = std::move(key);
  OpenStream(connecting_->used(), context_.credentials->client_tls());
  Exchange("", 0, &PeerLogin::SendProof);
}

void PeerLogin::SendProof() {
  const PeerTokens& tokens = context_.credentials->tokens();
  absl::StatusOr<std::string> proof = connecting_->Prove(
      Channel(),
      {.secret = key_, .token = tokens.Find(connecting_->salt()), .own_token = tokens.own()});
  if (!proof.ok()) return Finish(proof.status());
  Exchange(*std::move(proof), kPeerVerdictBytes, &PeerLogin::OnVerdict);
}

void PeerLogin::OnVerdict() { Finish(connecting_->OnVerdict(input_)); }

void PeerLogin::Accept(std::string_view preamble) {
  Begin();
  accepting_.emplace(context_.credentials->policy(), context_.credentials->tokens().salt(),
                     sasl::SecureRandomBytes(kPeerNonceBytes));
  AcceptingHandshake::Reply offer = accepting_->OnPreamble(preamble);
  reply_status_ = std::move(offer.status);
  ExchangePlain(std::move(offer.bytes), preamble.size(), &PeerLogin::OnOfferSent);
}

void PeerLogin::OnOfferSent() {
  if (!reply_status_.ok()) return Finish(reply_status_);
  OpenStream(accepting_->used(), context_.credentials->server_tls());
  Exchange("", kPeerProofBytes, &PeerLogin::OnProof);
}

void PeerLogin::OnProof() {
  AcceptingHandshake::Reply verdict =
      accepting_->OnProof(input_, Channel(), context_.credentials->AcceptedKeys());
  if (!verdict.token.empty()) context_.credentials->tokens().Add(verdict.token);
  reply_status_ = std::move(verdict.status);
  Exchange(std::move(verdict.bytes), 0, &PeerLogin::OnVerdictSent);
}

void PeerLogin::OnVerdictSent() { Finish(reply_status_); }

void PeerLogin::Abort(absl::Status error) { Finish(std::move(error)); }

void PeerLogin::Begin() {
  SetPeerSocketOptions(socket_);
  timer_ = loop_.PostAt(MonoTime::clock::now() + context_.timeout, [self = shared_from_this()] {
    self->timer_ = kNoTimer;
    self->Finish(absl::DeadlineExceededError(
        "the other side did not finish the security handshake in time"));
  });
}

void PeerLogin::ExchangePlain(std::string output, size_t input_bytes, Step next) {
  namespace asio = boost::asio;
  using boost::system::error_code;
  output_ = std::move(output);
  input_.assign(input_bytes, '\0');
  const auto on_read = [self = shared_from_this(), next](const error_code& error, size_t) {
    if (!self->done_) return;
    if (error) return self->Finish(absl::UnavailableError(error.message()));
    ((*self).*next)();
  };
  asio::async_write(socket_, asio::buffer(output_),
                    [self = shared_from_this(), on_read](const error_code& error, size_t) {
                      if (error || !self->done_) return on_read(error, 0);
                      asio::async_read(self->socket_, asio::buffer(self->input_), on_read);
                    });
}

void PeerLogin::OpenStream(Protections used, const std::shared_ptr<tls::ContextSource>& source) {
  if (!used.tls) {
    stream_ = std::make_unique<TcpStream>(std::move(socket_));
    return;
  }
  auto stream =
      std::make_unique<TlsStream>(std::move(socket_), source->current(), context_.pool, loop_);
  tls_ = stream.get();
  stream_ = std::move(stream);
}

void PeerLogin::Exchange(std::string output, size_t input_bytes, Step next) {
  output_ = std::move(output);
  input_.assign(input_bytes, '\0');
  received_ = 0;
  next_ = next;
  Advance();
}

void PeerLogin::Advance() {
  if (!done_) return;
  const absl::StatusOr<bool> complete = Transfer();
  if (!complete.ok()) return Finish(complete.status());
  if (*complete) (this->*next_)();
}

absl::StatusOr<bool> PeerLogin::Transfer() {
  if (!stream_->established()) {
    // This read returns no byte, but the error of a failed TLS handshake.
    char unused = 0;
    iovec space{&unused, 1};
    RETURN_IF_ERROR(stream_->Read(std::span(&space, 1)).status());
    stream_->WaitToRead(shared_from_this());
    return false;
  }
  if (!output_.empty()) {
    iovec piece{output_.data(), output_.size()};
    ASSIGN_OR_RETURN(const size_t sent, stream_->Write(std::span(&piece, 1)));
    output_.erase(0, sent);
  }
  if (!output_.empty()) {
    stream_->WaitToWrite(shared_from_this());
    return false;
  }
  if (received_ < input_.size()) {
    iovec space{input_.data() + received_, input_.size() - received_};
    ASSIGN_OR_RETURN(const size_t count, stream_->Read(std::span(&space, 1)));
    received_ += count;
  }
  if (received_ == input_.size()) return true;
  stream_->WaitToRead(shared_from_this());
  return false;
}

PeerChannel PeerLogin::Channel() const {
  if (tls_ == nullptr) return {};
  return {.certificate = tls_->PeerCertificate(), .binding = tls_->ChannelBinding()};
}

void PeerLogin::Finish(absl::Status status) {
  if (!done_) return;
  const std::shared_ptr<PeerLogin> self = shared_from_this();  // The timer may be the last owner.
  DoneFn done = std::exchange(done_, nullptr);
  loop_.Cancel(std::exchange(timer_, kNoTimer));
  tls_ = nullptr;
  if (status.ok()) return std::move(done)(std::move(stream_));
  stream_.reset();
  boost::system::error_code ignored;
  socket_.close(ignored);
  // A refusal that could not be sent is still the cause.
  if (!reply_status_.ok()) status = reply_status_;
  if (absl::IsUnavailable(status)) {
    status = absl::UnavailableError(
        absl::StrCat("the connection ended during the security handshake: ", status.message()));
  }
  std::move(done)(std::move(status));
}

}  // namespace garam
