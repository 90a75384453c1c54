#include "client/admin/security_names.h"

#include <arpa/inet.h>
#include <fmt/format.h>

#include "client/core/hint.h"
#include "common/text/ip_address.h"
#include "common/text/text_file.h"
#include "security/acl.h"

namespace garam::admin {

absl::Status CheckNewUserName(const std::string& name) {
  if (!name.empty() && name != "*" && name != kAnonymousUser && CheckUtf8(name).ok()) {
    return absl::OkStatus();
  }
  return client::ErrorWithHint(
      fmt::format("a user cannot be named '{}'", name),
      "A name is UTF-8 text. In ACLs, * stands for all users, and ANONYMOUS for clients that do "
      "not log in.");
}

std::optional<std::string> AclHostOf(const std::string& host) {
  if (host.contains('\0')) return std::nullopt;
  in6_addr address{};
  if (host == "*" || inet_pton(AF_INET, host.c_str(), &address) == 1) return host;
  if (inet_pton(AF_INET6, host.c_str(), &address) != 1) return std::nullopt;
  return JavaTextOfIpv6(address.s6_addr);
}

}  // namespace garam::admin
