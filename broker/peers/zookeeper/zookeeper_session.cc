#include "broker/peers/zookeeper/zookeeper_session.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "common/byte_codec.h"
#include "common/status.h"
#include "security/tls/context.h"
#include "security/tls/host_connection.h"
#include "security/tls/plaintext_advice.h"

namespace garam {

enum class ZooKeeperSession::Operation : int32_t {
  kCreate = 1,
  kGetData = 4,
  kSetData = 5,
  kGetChildren = 8,
  kCloseSession = -11,
};

namespace {

// A server accepts timeouts of 2 to 20 ticks, and a tick is usually 2 or 3 s.
constexpr int32_t kSessionTimeoutMs = 6000;
// It covers the lookup of the name, which a resolver repeats after 5 s.
constexpr Duration kConnectTimeout = Millis(6000);
constexpr Duration kResponseTimeout = Millis(2000);
constexpr size_t kDataBytesMax = 512;
constexpr size_t kResponseBytesMax = 1 << 20;  // ZooKeeper's default of jute.maxbuffer.
constexpr int8_t kNoWatch = 0;

// Integers are big-endian, and a string follows its 32-bit length.
template <class... Fields>
std::string Encode(const Fields&... fields) {
  std::string bytes;
  const auto append = [&bytes]<class Field>(const Field& field) {
    if constexpr (std::integral<Field>) {
      ByteWriter(bytes).Put(field);
    } else {
      ByteWriter(bytes).Put(static_cast<int32_t>(field.size()));
      bytes += field;
    }
  };
  (append(fields), ...);
  return bytes;
}

// A null string has the length -1.
std::string_view DecodeString(ByteReader& reader) {
  return reader.GetBytes(static_cast<size_t>(std::max(reader.Get<int32_t>(), 0)));
}

absl::Status InvalidResponse() { return absl::UnavailableError("the response is not valid"); }

absl::Status StatusOfCall(int32_t code, const std::string& path) {
  constexpr int32_t kNoZnode = -101;
  constexpr int32_t kNoAuth = -102;
  constexpr int32_t kZnodeExists = -110;
  constexpr int32_t kAuthRequired = -124;
  switch (code) {
    case 0:
      return absl::OkStatus();
    case kNoZnode:
      return absl::NotFoundError(path + ": the znode does not exist");
    case kZnodeExists:
      return absl::AlreadyExistsError(path + ": the znode exists");
    case kNoAuth:
    case kAuthRequired:
      return absl::UnavailableError(
          path +
          ": access needs a login; set controller.quorum.voters instead of zookeeper.connect");
    default:
      return absl::UnavailableError(absl::StrCat(path, ": ZooKeeper's error ", code));
  }
}

absl::StatusOr<std::string> ReadExactly(tls::SocketStream& stream, size_t size, MonoTime deadline) {
  std::string bytes(size, '\0');
  for (std::span<char> rest(bytes); !rest.empty();) {
    ASSIGN_OR_RETURN(const size_t count, stream.ReadSome(rest, deadline));
    rest = rest.subspan(count);
  }
  return bytes;
}

absl::StatusOr<std::string> Exchange(tls::SocketStream& stream, const std::string& request) {
  const MonoTime deadline = SystemClock().Mono() + kResponseTimeout;
  RETURN_IF_ERROR(stream.WriteAll(Encode(request), deadline));
  ASSIGN_OR_RETURN(const std::string length, ReadExactly(stream, sizeof(uint32_t), deadline));
  const auto size = LoadBigEndian<uint32_t>(length.data());
  if (size > kResponseBytesMax) return InvalidResponse();
  return ReadExactly(stream, size, deadline);
}

std::string CauseOf(const absl::Status& status) {
  if (status.message().empty()) return "the connection was closed";
  absl::string_view cause = status.message();
  if (!absl::ConsumeSuffix(&cause, tls::kPlaintextAdvice)) return std::string(cause);
  return absl::StrCat(cause, "set zookeeper.ssl.client.enable to false");
}

// The stores are read for each session, so a renewed certificate needs no restart.
absl::StatusOr<std::unique_ptr<tls::SocketStream>> StartSession(
    std::unique_ptr<tls::SocketStream> stream, const HostPort& server,
    const ZooKeeperSettings& settings) {
  RETURN_IF_ERROR(settings.tls.status());
  const std::optional<tls::Settings>& tls = *settings.tls;
  if (tls) {
    ASSIGN_OR_RETURN(const auto source, tls::ContextSource::Open(tls::Role::kClient, *tls));
    stream->StartTls(source->current(), server.host);
    RETURN_IF_ERROR(stream->FinishHandshake(SystemClock().Mono() + kResponseTimeout));
  }
  constexpr int32_t kProtocolVersion = 0;
  constexpr int64_t kNoZxid = 0;
  constexpr int64_t kNewSession = 0;
  constexpr int8_t kReadWrite = 0;
  const std::string no_password(16, '\0');
  ASSIGN_OR_RETURN(const std::string response,
                   Exchange(*stream, Encode(kProtocolVersion, kNoZxid, kSessionTimeoutMs,
                                            kNewSession, no_password, kReadWrite)));
  ByteReader reader(response);
  const auto version = reader.Get<int32_t>();
  const auto timeout_ms = reader.Get<int32_t>();
  if (version != kProtocolVersion || timeout_ms <= 0) return InvalidResponse();
  return stream;
}

}  // namespace

// If the request fails, the session expires by itself.
ZooKeeperSession::~ZooKeeperSession() { Call(Operation::kCloseSession, "", "").IgnoreError(); }

absl::StatusOr<std::unique_ptr<ZooKeeperSession>> ZooKeeperSession::Open(
    ZooKeeperSettings& settings) {
  const bool uses_tls = !settings.tls.ok() || settings.tls->has_value();
  std::string causes;
  bool has_known_host = false;
  bool is_listening = false;
  for (HostPort& server : settings.servers) {
    auto stream =
        tls::ConnectToHost(server.host, server.port, SystemClock().Mono() + kConnectTimeout);
    is_listening |= stream.ok();
    if (stream.ok()) stream = StartSession(*std::move(stream), server, settings);
    if (stream.ok()) {
      std::swap(server, settings.servers.front());
      return std::unique_ptr<ZooKeeperSession>(new ZooKeeperSession(*std::move(stream)));
    }
    has_known_host |= !absl::IsNotFound(stream.status());
    absl::StrAppend(&causes, causes.empty() ? "" : "; ", "no connection to ", server.ToString(),
                    ": ", CauseOf(stream.status()));
  }
  // With TLS 1.3, a server rejects this node's certificate only after the handshake.
  if (uses_tls && is_listening) return absl::UnauthenticatedError(causes);
  return has_known_host ? absl::UnavailableError(causes) : absl::NotFoundError(causes);
}

absl::StatusOr<std::string> ZooKeeperSession::Call(Operation operation, const std::string& path,
                                                   const std::string& body) {
  if (stream_ == nullptr) return absl::UnavailableError("the connection was closed");
  constexpr int32_t kRequestId = 1;  // Only one request is in flight.
  const absl::StatusOr<std::string> response =
      Exchange(*stream_, Encode(kRequestId, static_cast<int32_t>(operation)) + body);
  if (!response.ok()) {
    stream_.reset();  // A late response must not be taken for that of the next request.
    return absl::UnavailableError(CauseOf(response.status()));
  }
  ByteReader reader(*response);
  const auto id = reader.Get<int32_t>();
  reader.Get<int64_t>();  // The server's last zxid.
  RETURN_IF_ERROR(StatusOfCall(reader.Get<int32_t>(), path));
  if (!reader.ok() || id != kRequestId) return InvalidResponse();
  return std::string(reader.GetBytes(reader.left()));
}

absl::Status ZooKeeperSession::Create(const std::string& path, const std::string& data,
                                      CreateMode create_mode) {
  constexpr int32_t kAclCount = 1;
  constexpr int32_t kAllPermissions = 31;
  const int32_t flags = create_mode == CreateMode::kEphemeral ? 1 : 0;
  const std::string body = Encode(path, data, kAclCount, kAllPermissions, std::string("world"),
                                  std::string("anyone"), flags);
  return Call(Operation::kCreate, path, body).status();
}

absl::Status ZooKeeperSession::Set(const std::string& path, const std::string& data) {
  constexpr int32_t kAnyVersion = -1;
  return Call(Operation::kSetData, path, Encode(path, data, kAnyVersion)).status();
}

absl::StatusOr<ZooKeeperSession::Znode> ZooKeeperSession::Get(const std::string& path) {
  ASSIGN_OR_RETURN(const std::string body, Call(Operation::kGetData, path, Encode(path, kNoWatch)));
  ByteReader reader(body);
  Znode znode{std::string(DecodeString(reader).substr(0, kDataBytesMax)), reader.Get<int64_t>()};
  if (!reader.ok()) return InvalidResponse();
  return znode;
}

absl::StatusOr<std::vector<std::string>> ZooKeeperSession::Children(const std::string& path) {
  ASSIGN_OR_RETURN(const std::string body,
                   Call(Operation::kGetChildren, path, Encode(path, kNoWatch)));
  ByteReader reader(body);
  std::vector<std::string> names;
  for (auto count = reader.Get<int32_t>(); count > 0 && reader.ok(); --count) {
    names.emplace_back(DecodeString(reader));
  }
  if (!reader.ok()) return InvalidResponse();
  return names;
}

}  // namespace garam
