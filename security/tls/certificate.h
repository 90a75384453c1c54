// The facts of an X.509 certificate that principals, logs and metrics use.
//
// Threads: any. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace garam::tls {

struct Certificate {
  // In RFC 2253 form, as Java prints it. It is UTF-8, and may contain control characters.
  std::string subject{};
  // The DNS names and IP addresses. Without alternative names, the common name.
  std::vector<std::string> names{};
  int64_t not_after_ms = 0;
  std::string der{};
  std::string issuer{};  // In the form of `subject`.
  int64_t not_before_ms = 0;
  bool has_alternative_names = false;
};

// Whether a client that connects to `host`, a name or an address, accepts the certificate's names.
bool CoversHost(const Certificate& certificate, std::string_view host);

// For messages about a certificate's dates.
std::string FormatDate(int64_t wall_ms);

}  // namespace garam::tls
