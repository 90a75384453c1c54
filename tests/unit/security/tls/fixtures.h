// Certificates, files and connected sessions for the tests of security/tls/.
#pragma once

#include <gmock/gmock.h>
#include <sys/socket.h>
#include <unistd.h>

#include <fstream>
#include <memory>
#include <string>

#include "common/check.h"
#include "common/testing/status_matchers.h"
#include "security/tls/authority.h"
#include "security/tls/context.h"
#include "security/tls/session.h"
#include "tests/unit/storage/temporary_folder.h"

namespace garam::tls {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

template <class T>
T Must(absl::StatusOr<T> result) {
  GARAM_CHECK(result.ok(), "{}", result.status().ToString());
  return *std::move(result);
}

// Matches a result with the status code `code`, whose message contains all `parts`.
template <class... Parts>
auto HasError(absl::StatusCode code, const Parts&... parts) {
  return ::testing::ResultOf(
      [](const auto& result) { return StatusIn(result).ToString(); },
      ::testing::AllOf(::testing::StartsWith(absl::StatusCodeToString(code)), HasSubstr(parts)...));
}

template <class... Parts>
auto IsInvalid(const Parts&... parts) {
  return ::testing::AllOf(FailsWith(Errc::kInvalidConfig),
                          HasError(MakeError(Errc::kInvalidConfig, "").code(), parts...));
}

template <class... Parts>
auto IsRefused(const Parts&... parts) {
  return HasError(absl::StatusCode::kUnauthenticated, parts...);
}

inline const Authority& LabCa() {
  static const Authority ca = Must(Authority::Create({.common_name = "Lab CA"}));
  return ca;
}

inline KeyMaterial ServerKeys() {
  return Must(LabCa().Issue({.common_name = "broker", .names = {"localhost", "127.0.0.1"}}));
}

inline std::shared_ptr<const Context> ContextOf(Role role, const Settings& settings) {
  return Must(Context::Make(role, settings, {}));
}

inline Certificate CertificateOf(const KeyMaterial& material) {
  return *ContextOf(Role::kClient, InlineSettings(material))->certificate();
}

class TestFiles {
 public:
  // Returns the path.
  std::string Write(const std::string& name, std::string_view bytes) const {
    const std::string path = directory() + "/" + name;
    std::ofstream(path, std::ios::binary) << bytes;
    return path;
  }
  std::string directory() const { return folder_.path(); }

 private:
  storage::TemporaryFolder folder_;
};

// Two sessions on a socket pair. A call on one end is visible at once on the other.
class SessionTestBase : public ::testing::Test {
 protected:
  ~SessionTestBase() override { Disconnect(); }

  void Disconnect() {
    server_.reset();
    client_.reset();
    Close(server_socket_);
    Close(client_socket_);
  }

  static void Close(int& socket) {
    if (socket >= 0) ::close(std::exchange(socket, -1));
  }

  void Connect(const std::string& server_name = "localhost") {
    Disconnect();
    int sockets[2];
    GARAM_CHECK(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, sockets) == 0);
    server_socket_ = sockets[0];
    client_socket_ = sockets[1];
    server_.emplace(ContextOf(Role::kServer, server_settings_), server_socket_);
    client_.emplace(ContextOf(Role::kClient, client_settings_), client_socket_, server_name);
  }

  // Connects and runs both handshakes. Returns whether both have succeeded.
  bool Handshake(const std::string& server_name = "localhost") {
    Connect(server_name);
    for (int round = 0; round < 4; ++round) {
      client_result_ = client_->Handshake();
      server_result_ = server_->Handshake();
    }
    const absl::StatusOr<Session::Wait> done = Session::Wait::kNone;
    return client_result_ == done && server_result_ == done;
  }

  static absl::StatusOr<size_t> Write(Session& session, std::string bytes) {
    iovec piece{bytes.data(), bytes.size()};
    return session.Write({&piece, 1});
  }

  static absl::StatusOr<std::string> Read(Session& session, size_t bytes_max = 1000) {
    std::string bytes(bytes_max, '\0');
    iovec space{bytes.data(), bytes.size()};
    ASSIGN_OR_RETURN(const size_t size, session.Read({&space, 1}));
    return bytes.substr(0, size);
  }

  static std::string ReadRaw(int socket, int flags = 0) {
    std::string bytes(1 << 20, '\0');
    const ssize_t size = ::recv(socket, bytes.data(), bytes.size(), flags);
    return bytes.substr(0, size > 0 ? static_cast<size_t>(size) : 0);
  }

  static void WriteRaw(int socket, std::string_view bytes) {
    ASSERT_EQ(::send(socket, bytes.data(), bytes.size(), 0), static_cast<ssize_t>(bytes.size()));
  }

  Settings server_settings_ = InlineSettings(ServerKeys());
  Settings client_settings_{.truststore_certificates = LabCa().certificate_pem()};
  int server_socket_ = -1;
  int client_socket_ = -1;
  std::optional<Session> server_;
  std::optional<Session> client_;
  absl::StatusOr<Session::Wait> server_result_;
  absl::StatusOr<Session::Wait> client_result_;
};

}  // namespace garam::tls
