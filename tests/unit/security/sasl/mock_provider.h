// An identity provider for tests: an HTTP server on loopback, and signing keys.
#pragma once

#include <cjose/cjose.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "common/check.h"
#include "common/text/numbers.h"
#include "security/tls/session.h"

namespace garam::sasl {

class MockProvider {
 public:
  // With a context, the server uses TLS.
  explicit MockProvider(std::shared_ptr<const tls::Context> context = nullptr)
      : context_(std::move(context)), listener_(socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof(address);
    auto* generic = reinterpret_cast<sockaddr*>(&address);
    GARAM_CHECK(bind(listener_, generic, size) == 0 && listen(listener_, 8) == 0 &&
                getsockname(listener_, generic, &size) == 0);
    port_ = ntohs(address.sin_port);
    thread_ = std::thread([this] {
      for (int client = 0; (client = accept(listener_, nullptr, nullptr)) >= 0; close(client)) {
        Serve(client);
      }
    });
  }

  ~MockProvider() {
    shutdown(listener_, SHUT_RDWR);
    thread_.join();
    close(listener_);
  }

  std::string url(std::string_view target) const {
    return fmt::format("{}://127.0.0.1:{}{}", context_ ? "https" : "http", port_, target);
  }

  // Sets the bytes of each later response. With nothing, the server waits until the client leaves.
  void RespondRaw(std::optional<std::string> bytes) {
    const std::lock_guard lock(mutex_);
    response_ = std::move(bytes);
  }

  void Respond(int status, std::string_view body) {
    RespondRaw(
        fmt::format("HTTP/1.1 {} X\r\nContent-Length: {}\r\n\r\n{}", status, body.size(), body));
  }

  // Responses, and the other calls, wait until the result is destroyed.
  std::unique_lock<std::mutex> Pause() { return std::unique_lock(mutex_); }

  std::vector<std::string> requests() {
    const std::lock_guard lock(mutex_);
    return requests_;
  }

 private:
  static bool IsComplete(std::string_view request) {
    const size_t end = request.find("\r\n\r\n");
    if (end == std::string_view::npos) return false;
    size_t length = 0;
    if (const size_t field = request.find("Content-Length: "); field < end) {
      const std::string_view rest = request.substr(field + 16);
      GARAM_CHECK(ParseNumber(rest.substr(0, rest.find('\r')), length));
    }
    return request.size() >= end + 4 + length;
  }

  static void AwaitInput(int client) {
    pollfd entry{client, POLLIN, 0};
    poll(&entry, 1, -1);
  }

  // Writes with TLS are small, so they never wait.
  void Serve(int client) {
    std::optional<tls::Session> session;
    if (context_) {
      fcntl(client, F_SETFL, O_NONBLOCK);
      session.emplace(context_, client);
    }
    while (session) {
      const absl::StatusOr<tls::Session::Wait> wait = session->Handshake();
      if (!wait.ok()) return;
      if (*wait == tls::Session::Wait::kNone) break;
      AwaitInput(client);
    }
    std::string request;
    // Returns false at the end of the connection.
    const auto read = [&] {
      if (!session || !session->has_buffered_input()) AwaitInput(client);
      std::array<char, 4096> buffer;
      iovec space{buffer.data(), buffer.size()};
      if (session) {
        const absl::StatusOr<size_t> count = session->Read({&space, 1});
        request.append(buffer.data(), count.value_or(0));
        return count.ok();
      }
      const ssize_t count = recv(client, buffer.data(), buffer.size(), 0);
      if (count > 0) request.append(buffer.data(), static_cast<size_t>(count));
      return count > 0;
    };
    while (!IsComplete(request)) {
      if (!read()) return;
    }
    std::unique_lock lock(mutex_);
    requests_.push_back(request);
    std::optional<std::string> response = response_;
    lock.unlock();
    if (!response) {
      read();
    } else if (iovec piece{response->data(), response->size()}; session) {
      session->Write({&piece, 1}).IgnoreError();
    } else {
      send(client, piece.iov_base, piece.iov_len, MSG_NOSIGNAL);
    }
  }

  const std::shared_ptr<const tls::Context> context_;
  const int listener_;
  uint16_t port_ = 0;
  std::mutex mutex_;
  std::optional<std::string> response_ = "";
  std::vector<std::string> requests_;
  std::thread thread_;
};

class SigningKey {
 public:
  static SigningKey Rsa(std::string id, size_t bits = 2048) {
    return {std::move(id), cjose_jwk_create_RSA_random(bits, nullptr, 0, nullptr)};
  }
  static SigningKey Ec(std::string id, cjose_jwk_ec_curve curve = CJOSE_JWK_EC_P_256) {
    return {std::move(id), cjose_jwk_create_EC_random(curve, nullptr)};
  }
  static SigningKey Hmac(std::string id, const std::string& secret) {
    const auto* bytes = reinterpret_cast<const uint8_t*>(secret.data());
    return {std::move(id), cjose_jwk_create_oct_spec(bytes, secret.size(), nullptr)};
  }

  // The public key. `members` are more JSON members, each followed by a comma.
  std::string Json(std::string_view members = "") const {
    const std::unique_ptr<char, cjose_dealloc_fn_t> text(
        cjose_jwk_to_json(jwk_.get(), false, nullptr), cjose_get_dealloc());
    return fmt::format(R"({{"kid":"{}",{}{})", id_, members, text.get() + 1);
  }

  // `header` has members of the header, which replace "kid" or are added. An empty value omits one.
  std::string Sign(const std::string& algorithm, const std::string& claims,
                   std::map<std::string, std::string> header = {}) const {
    header.insert({{"alg", algorithm}, {"kid", id_}});
    const std::unique_ptr<cjose_header_t, void (*)(cjose_header_t*)> fields(
        cjose_header_new(nullptr), &cjose_header_release);
    for (const auto& [name, value] : header) {
      if (!value.empty()) cjose_header_set(fields.get(), name.c_str(), value.c_str(), nullptr);
    }
    const std::unique_ptr<cjose_jws_t, void (*)(cjose_jws_t*)> jws(
        cjose_jws_sign(jwk_.get(), fields.get(), reinterpret_cast<const uint8_t*>(claims.data()),
                       claims.size(), nullptr),
        &cjose_jws_release);
    const char* token = nullptr;
    GARAM_CHECK(cjose_jws_export(jws.get(), &token, nullptr));
    return token;
  }

 private:
  SigningKey(std::string id, cjose_jwk_t* jwk)
      : id_(std::move(id)), jwk_(jwk, &cjose_jwk_release) {}

  std::string id_;
  std::shared_ptr<cjose_jwk_t> jwk_;
};

inline std::string KeySetText(std::string_view keys) {
  return fmt::format(R"({{"keys":[{}]}})", keys);
}

}  // namespace garam::sasl
