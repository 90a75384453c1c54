#include "console/api/json_values.h"

#include <fmt/format.h>

#include "absl/strings/ascii.h"
#include "console/api/errors.h"
#include "console/api/route.h"

namespace garam::console {

std::string PercentEncoded(std::string_view id) {
  std::string ref;
  for (const char letter : id) {
    const bool is_plain =
        absl::ascii_isalnum(letter) || letter == '-' || letter == '_' || letter == '.';
    ref += is_plain ? std::string(1, letter) : fmt::format("%{:02X}", static_cast<uint8_t>(letter));
  }
  return ref;
}

boost::json::object GroupMemberJson(const client::GroupMember& member) {
  // Brokers report the host with a leading slash: /127.0.0.1.
  return {{"id", member.id},
          {"instance_id", member.instance_id},
          {"client_id", member.client_id},
          {"host", member.host.substr(member.host.starts_with('/') ? 1 : 0)},
          {"partitions", member.assigned.size()}};
}

boost::json::value ExactOrNull(std::optional<int64_t> number) {
  return number ? boost::json::value(Exact(*number)) : boost::json::value();
}

boost::json::value ExactOrNull(const absl::StatusOr<int64_t>& number) {
  return number.ok() ? boost::json::value(Exact(*number)) : boost::json::value();
}

boost::json::value ErrorOrNull(const absl::Status& status) {
  return status.ok() ? boost::json::value() : boost::json::value(ErrorJson(status));
}

}  // namespace garam::console
