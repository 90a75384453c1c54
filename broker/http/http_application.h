// An application that handles all requests for some paths of the HTTP server, with their queries,
// headers and bodies. The server authenticates the callers; the application authorizes them.
//
// Threads: the server's loop. Methods must not block.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "broker/http/http_response.h"
#include "security/security_protocol.h"

namespace garam {

// A header that is absent is empty.
struct HttpMessage {
  std::string method{};  // HEAD appears as GET.
  std::string path{};
  std::string query{};
  std::string host{};
  std::string origin{};
  std::string sec_fetch_site{};
  std::string accept_encoding{};
  std::string if_none_match{};
  std::string body{};
};

struct HttpAdmission {
  std::string user{};
  std::string address{};
  SecurityProtocol protocol = SecurityProtocol::kPlaintext;
  std::string login_method{};             // A SASL mechanism, "certificate", or empty.
  std::optional<HttpResponse> refusal{};  // Unset if the caller is admitted.
};

class HttpApplication {
 public:
  static constexpr size_t kBodyBytesMax = size_t{4} << 20;

  virtual bool Serves(std::string_view path) const = 0;
  // The response to a request that needs no login. Otherwise the server calls Handle.
  virtual std::optional<HttpResponse> RespondWithoutLogin(const HttpMessage& message) const = 0;
  virtual void Handle(HttpMessage message, HttpAdmission admission, HttpDone done) = 0;

 protected:
  ~HttpApplication() = default;
};

}  // namespace garam
