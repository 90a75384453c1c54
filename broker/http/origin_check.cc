#include "broker/http/origin_check.h"

#include <boost/asio/ip/address.hpp>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/strip.h"

namespace garam {

bool IsAddressOrLocalhost(std::string_view host) {
  const size_t colon = host.rfind(':');
  if (colon != std::string_view::npos && host.find(']', colon) == std::string_view::npos) {
    host = host.substr(0, colon);
  }
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  if (absl::EqualsIgnoreCase({host.data(), host.size()}, "localhost")) return true;
  boost::system::error_code error;
  boost::asio::ip::make_address(std::string(host), error);
  return !error;
}

bool IsTrustedOrigin(std::string_view host, std::string_view origin,
                     std::string_view sec_fetch_site) {
  if (origin.empty() && sec_fetch_site.empty()) return true;  // Not a browser.
  if (!sec_fetch_site.empty() && sec_fetch_site != "same-origin" && sec_fetch_site != "none") {
    return false;
  }
  absl::string_view origin_host(origin.data(), origin.size());
  const bool is_http =
      absl::ConsumePrefix(&origin_host, "http://") || absl::ConsumePrefix(&origin_host, "https://");
  const bool same_origin =
      is_http && absl::EqualsIgnoreCase(origin_host, {host.data(), host.size()});
  return (same_origin || origin.empty()) && IsAddressOrLocalhost(host);
}

}  // namespace garam
