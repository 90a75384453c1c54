#include "broker/gateway/login_connection.h"

#include <algorithm>
#include <utility>

#include "broker/gateway/frame_assembler.h"
#include "broker/gateway/request_start.h"
#include "common/endian.h"
#include "common/logging.h"

namespace garam {
namespace {

constexpr size_t kFrameLengthBytes = 4;

std::string WithLength(std::string_view token) {
  std::string frame(kFrameLengthBytes, '\0');
  StoreBigEndian<int32_t>(frame.data(), static_cast<int32_t>(token.size()));
  return frame.append(token);
}

}  // namespace

LoginConnection::LoginConnection(std::shared_ptr<ShardServices> services,
                                 const ListenerSecurity& listener, ClientConnection client,
                                 Events events)
    : services_(std::move(services)),
      listener_(listener),
      client_(std::move(client)),
      events_(std::move(events)) {}

void LoginConnection::Start() { client_.stream->WaitToRead(shared_from_this()); }

void LoginConnection::OnReadable() {
  if (!open()) return;
  if (client_.login == nullptr && client_.stream->established()) return LogInByCertificate();
  if (!ReadFrame()) return;
  const size_t size = input_.size() - kFrameLengthBytes;
  Bytes frame = Bytes::Take(std::exchange(input_, {})).Slice(kFrameLengthBytes, size);
  if (client_.login->awaits_bare_token()) return HandleBareToken(std::move(frame));
  HandleRequest(std::move(frame));
}

void LoginConnection::LogInByCertificate() {
  if (const std::optional<std::string> subject = client_.stream->PeerSubject()) {
    std::optional<std::string> user = listener_.settings.principals.Map(*subject);
    if (!user) {
      return Fail(fmt::format(
          "no rule of ssl.principal.mapping.rules matches the subject {}. Add a rule, or DEFAULT",
          *subject));
    }
    client_.caller.principal = *std::move(user);
    client_.caller.login_method = "certificate";
    services_->audit.LoggedIn({listener_.name, client_.caller.address(), client_.caller.principal},
                              client_.caller.login_method);
  }
  End(std::move(client_));
}

size_t LoginConnection::MissingBytes() const {
  if (input_.size() < kFrameLengthBytes) return kFrameLengthBytes - input_.size();
  const auto length = static_cast<size_t>(LoadBigEndian<int32_t>(input_.data()));
  return kFrameLengthBytes + length - input_.size();
}

// The buffer grows with the bytes that have arrived, not with the length that the client claims.
bool LoginConnection::ReadFrame() {
  const size_t bytes_max = services_->broker.config().security.login_frame_bytes_max;
  while (MissingBytes() > 0) {
    iovec space{services_->scratch.get(), std::min(MissingBytes(), ShardServices::kScratchBytes)};
    const absl::StatusOr<size_t> read = client_.stream->Read({&space, 1});
    if (!read.ok() || *read == 0) {
      read.ok() ? Start() : EndAfter(read.status());
      return false;
    }
    input_.append(services_->scratch.get(), *read);
    if (input_.size() == kFrameLengthBytes) {
      const absl::Status valid = CheckFrameLength(LoadBigEndian<int32_t>(input_.data()), bytes_max,
                                                  "sasl.server.max.receive.size");
      if (!valid.ok()) Fail(std::string(valid.message()));
    }
    if (open()) events_.on_memory(input_.capacity());
    if (!open()) return false;
    if (*read < space.iov_len) {
      Start();  // Other connections have their turn first.
      return false;
    }
  }
  return true;
}

// Login::Admit accepts only ApiVersions and the two SASL requests here.
void LoginConnection::HandleRequest(Bytes frame) {
  kafka::Reader reader(std::move(frame));
  const absl::StatusOr<RequestStart> start = ReadRequestStart(reader);
  if (!start.ok()) return Fail(std::string(start.status().message()));
  if (!client_.login->Admit(start->row->key)) return End(std::nullopt);
  services_->counts.CountRequest(start->header.request_api_key, start->header.request_api_version);
  start->row->handler(std::make_shared<Request>(
      services_, weak_from_this(), std::make_shared<const Caller>(client_.caller),
      MemoryBudget::Charge(), start->header, std::move(reader)));
}

// These frames cannot carry an error, so a failure only closes the connection.
void LoginConnection::HandleBareToken(Bytes token) {
  client_.login->Authenticate(std::move(token), [this](const Login::Reply& reply) {
    Send(reply.failed ? "" : WithLength(reply.token));
  });
}

void LoginConnection::OnFinished(Request& request) {
  std::string frame;
  const ResponseFrame response = request.TakeFrame();
  for (const Bytes& piece : response.pieces) frame += piece.view();
  Send(std::move(frame));
}

// The caller is a handler or the Login, which must not be destroyed or moved while it runs.
void LoginConnection::Send(std::string frame) {
  output_ = std::move(frame);
  services_->executor().Post([self = shared_from_this()] { self->OnWritable(); });
}

void LoginConnection::OnWritable() {
  while (open() && !output_.empty()) {
    iovec piece{output_.data(), output_.size()};
    const absl::StatusOr<size_t> written = client_.stream->Write({&piece, 1});
    if (!written.ok()) return EndAfter(written.status());
    if (*written == 0) return client_.stream->WaitToWrite(shared_from_this());
    output_.erase(0, *written);
  }
  if (open()) AfterResponse();
}

void LoginConnection::AfterResponse() {
  const Login& login = *client_.login;
  if (login.failed()) return End(std::nullopt);
  if (!login.logged_in()) {
    events_.on_memory(0);
    return Start();
  }
  client_.caller.principal = login.user();
  client_.caller.login_method = sasl::NameOf(login.mechanism());
  End(std::move(client_));
}

// A client that only closes the connection may be a health check, so that is not logged.
void LoginConnection::EndAfter(const absl::Status& error) {
  if (absl::IsUnauthenticated(error)) return Fail(std::string(error.message()));
  End(std::nullopt);
}

void LoginConnection::Fail(std::string_view cause) {
  if (!open()) return;
  services_->audit.LoginFailed({listener_.name, client_.caller.address(), {}}, cause);
  End(std::nullopt);
}

void LoginConnection::End(std::optional<ClientConnection> logged_in) {
  const std::shared_ptr<LoginConnection> self = shared_from_this();
  Stop();
  events_.on_end(std::move(logged_in));
}

void LoginConnection::Stop() {
  client_.stream.reset();
  client_.login.reset();
  std::string().swap(input_);
}

}  // namespace garam
