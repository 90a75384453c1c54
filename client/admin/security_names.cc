#include "client/admin/security_names.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <span>

#include "client/core/hint.h"
#include "common/text/text_file.h"
#include "security/acl.h"

namespace garam::cli {
namespace {

// Brokers compare the text with Java's form of the address: IPv4 for a mapped address, and
// otherwise all eight groups.
std::string JavaTextOf(const in6_addr& address) {
  const std::span bytes(address.s6_addr);
  if (IN6_IS_ADDR_V4MAPPED(&address)) return fmt::format("{}", fmt::join(bytes.last<4>(), "."));
  std::array<int, 8> groups{};
  for (size_t i = 0; i < groups.size(); ++i) groups[i] = bytes[2 * i] << 8 | bytes[2 * i + 1];
  return fmt::format("{:x}", fmt::join(groups, ":"));
}

}  // namespace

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
  if (host.find('\0') != std::string::npos) return std::nullopt;
  in6_addr address{};
  if (host == "*" || inet_pton(AF_INET, host.c_str(), &address) == 1) return host;
  if (inet_pton(AF_INET6, host.c_str(), &address) != 1) return std::nullopt;
  return JavaTextOf(address);
}

}  // namespace garam::cli
