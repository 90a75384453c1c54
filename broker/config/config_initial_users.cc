#include "broker/config/config_initial_users.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "security/sasl/scram_users.h"

namespace garam {
namespace {

// Removes the first MECHANISM=[…] from `list`. A password may contain brackets and separators.
std::string_view TakeUserEntry(std::string_view& list) {
  for (size_t end = list.find(']'); end != std::string_view::npos; end = list.find(']', end + 1)) {
    const std::string_view rest =
        list.substr(std::min(list.find_first_not_of(",; \t\r\n", end + 1), list.size()));
    if (rest.empty() || rest.starts_with("SCRAM-"))
      return std::exchange(list, rest).substr(0, end + 1);
  }
  return std::exchange(list, {});
}

bool AdmitsOnlyScramUsers(const BrokerConfig& config) {
  return std::ranges::all_of(config.listeners, [&](const Listener& listener) {
    const ListenerSecuritySettings& security = config.security.listeners.at(listener.name);
    return UsesSasl(security.protocol) &&
           std::ranges::all_of(security.sasl.mechanisms, sasl::IsScram);
  });
}

}  // namespace

absl::Status LoadInitialUsersKey(const ConfigSettings& settings, BrokerConfig& config,
                                 std::vector<std::string>& warnings) {
  std::vector<sasl::ScramUser>& users = config.security.initial_users;
  const auto identity = [](const sasl::ScramUser& user) {
    return std::tie(user.name, user.mechanism);
  };
  const std::string text = settings.Text(kInitialUsersKey);
  for (std::string_view list = text; !list.empty();) {
    absl::StatusOr<sasl::ScramUser> user = sasl::ParseAddScram(TakeUserEntry(list));
    if (!user.ok()) {
      return settings.Error(
          kInitialUsersKey,
          absl::StrCat("write each user as for kafka-storage format: ", user.status().message()));
    }
    if (!std::ranges::contains(users, identity(*user), identity)) users.push_back(*std::move(user));
  }
  if (users.empty() && config.zookeeper && AdmitsOnlyScramUsers(config)) {
    warnings.emplace_back(
        "all listeners require SCRAM, and Garam does not read users from ZooKeeper. If the cluster "
        "has no user yet, set garam.initial.users (KAFKA_GARAM_INITIAL_USERS) to "
        "MECHANISM=[name=NAME,password=PASSWORD]");
  }
  return absl::OkStatus();
}

}  // namespace garam
