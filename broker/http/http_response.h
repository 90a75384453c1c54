// The response of an HTTP route.
#pragma once

#include <string>

namespace garam {

struct HttpResponse {
  unsigned status = 200;
  std::string content_type = "text/plain; charset=utf-8";
  std::string body{};
  std::string challenge{};  // With status 401, the WWW-Authenticate header.
};

}  // namespace garam
