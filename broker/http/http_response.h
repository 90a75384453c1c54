// The response of an HTTP route.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"

namespace garam {

struct HttpResponse {
  unsigned status = 200;
  std::string content_type = "text/plain; charset=utf-8";
  std::string body{};
  std::string challenge{};  // With status 401, the WWW-Authenticate header.
  // Further headers. They may replace Cache-Control, which is otherwise no-store.
  std::vector<std::pair<std::string, std::string>> headers{};
};

// Takes the response, once. One that comes too late is dropped, also after the server has stopped.
using HttpDone = absl::AnyInvocable<void(HttpResponse) &&>;

}  // namespace garam
