#include "broker/console/site_policy.h"

#include <fmt/format.h>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "broker/http/origin_check.h"
#include "client/core/hint.h"
#include "common/check.h"
#include "security/sasl/url.h"

namespace garam::console {
namespace {

// The Origin header of a page at this host of `url`. Browsers omit a scheme's default port.
std::string OriginAt(const sasl::Url& url, const std::string& host) {
  const bool is_https = url.scheme == sasl::Url::Scheme::kHttps;
  return absl::StrCat(is_https ? "https://" : "http://",
                      absl::StrContains(host, ':') ? absl::StrCat("[", host, "]") : host,
                      url.port == (is_https ? 443 : 80) ? "" : absl::StrCat(":", url.port));
}

absl::Status Unlisted(const std::string& message) {
  return client::WithHint(absl::PermissionDeniedError(message),
                          "Add the URL at which you open the console to garam.console.urls.");
}

}  // namespace

SitePolicy::SitePolicy(const std::vector<std::string>& urls) {
  for (const std::string& text : urls) {
    const absl::StatusOr<sasl::Url> url = sasl::ParseUrl(text);
    GARAM_CHECK(url.ok());
    const std::string host = absl::AsciiStrToLower(url->host);
    hosts_.insert(host);
    origins_.insert(OriginAt(*url, host));
    // Users type either name.
    if (host == "localhost") origins_.insert(OriginAt(*url, "127.0.0.1"));
    if (host == "127.0.0.1") origins_.insert(OriginAt(*url, "localhost"));
  }
  content_security_policy_ = fmt::format(
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
      "connect-src 'self'{}{}; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
      "require-trusted-types-for 'script'",
      origins_.empty() ? "" : " ", absl::StrJoin(origins_, " "));
}

absl::Status SitePolicy::CheckHost(const HttpMessage& message) const {
  const std::string host = absl::AsciiStrToLower(message.host.substr(0, message.host.rfind(':')));
  if (IsAddressOrLocalhost(message.host) || hosts_.contains(host)) return absl::OkStatus();
  return Unlisted(absl::StrCat("the console does not accept the host name ", host));
}

absl::Status SitePolicy::CheckPage(const HttpMessage& message) const {
  const std::string& origin = message.origin;
  const std::string& site = message.sec_fetch_site;
  const bool is_own = origin.empty()
                          ? site.empty() || site == "same-origin" || site == "none"
                          : origins_.contains(origin) ||
                                absl::EqualsIgnoreCase(origin, "http://" + message.host) ||
                                absl::EqualsIgnoreCase(origin, "https://" + message.host);
  return is_own ? absl::OkStatus() : Unlisted("cross-site requests are not allowed");
}

void SitePolicy::AddHeaders(const std::string& origin, HttpResponse& response) const {
  auto& headers = response.headers;
  headers.insert(headers.end(), {{"Content-Security-Policy", content_security_policy_},
                                 {"Cross-Origin-Resource-Policy", "same-origin"},
                                 {"Referrer-Policy", "same-origin"},
                                 {"Vary", "Accept-Encoding, Origin"},
                                 {"X-Content-Type-Options", "nosniff"}});
  if (!origins_.contains(origin)) return;
  headers.insert(headers.end(), {{"Access-Control-Allow-Origin", origin},
                                 {"Access-Control-Allow-Credentials", "true"},
                                 {"Access-Control-Allow-Headers", "Authorization, Content-Type"},
                                 {"Access-Control-Allow-Methods", "GET, POST, PATCH, DELETE"},
                                 {"Access-Control-Max-Age", "600"}});
}

}  // namespace garam::console
