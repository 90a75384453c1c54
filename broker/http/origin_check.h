// Protects the HTTP listener against cross-site request forgery. A browser that can reach a broker
// also sends requests for other sites' pages, and identifies the page in its headers. Clients such
// as curl do not send those headers.
//
// Threads: any.
#pragma once

#include <string_view>

namespace garam {

// Whether a Host header is localhost or an IP address: "localhost:9644", "[::1]:9644", "10.0.0.1".
bool IsAddressOrLocalhost(std::string_view host);

// Whether a request with these headers ("" if absent) may change state. A browser's request may if
// its page came from this listener, addressed by IP address or as localhost. A host name is not
// trusted, because another site can point its name at this listener (DNS rebinding).
bool IsTrustedOrigin(std::string_view host, std::string_view origin,
                     std::string_view sec_fetch_site);

}  // namespace garam
