// Decides which pages and host names may reach the console, and tells browsers what its own page
// may do (docs/design/console.md#browsers).
//
// Threads: any. Pure.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "broker/http/http_application.h"

namespace garam::console {

class SitePolicy {
 public:
  // `urls` are those of garam.console.urls.
  explicit SitePolicy(const std::vector<std::string>& urls);

  // Rejects a host name that is not listed, because another site may have pointed its own name at
  // this broker (DNS rebinding). kPermissionDenied.
  absl::Status CheckHost(const HttpMessage& message) const;
  // Rejects a request that a browser makes for a page other than the console. kPermissionDenied.
  absl::Status CheckPage(const HttpMessage& message) const;

  // Adds the headers of every response to a request with this Origin header.
  void AddHeaders(const std::string& origin, HttpResponse& response) const;

 private:
  std::set<std::string> hosts_;
  std::set<std::string> origins_;
  std::string content_security_policy_;
};

}  // namespace garam::console
