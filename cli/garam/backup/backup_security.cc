#include "cli/garam/backup/backup_security.h"

#include <fmt/format.h>

#include <boost/json/array.hpp>
#include <utility>

#include "client/backup/acl_copy.h"
#include "client/core/hint.h"
#include "common/status.h"

namespace garam::cli {

absl::StatusOr<std::unique_ptr<client::Client>> ConnectToSource(Session& session) {
  ASSIGN_OR_RETURN(client::Properties shared, session.ClientProperties());
  for (const auto& entry : client::SecurityProperties(shared)) shared.erase(entry.first);
  ASSIGN_OR_RETURN(client::Properties properties, FileProperties(session.options(), "from-config"));
  properties.merge(shared);
  auto source = session.ConnectTo(*session.options().Text("from"), std::move(properties));
  const absl::Status status = source.ok() ? (*source)->Cluster().status() : source.status();
  if (status.ok()) return source;
  return client::WithHint(status,
                          "--from must name a broker of the source, and --from-config a file with "
                          "the TLS and SASL settings that it needs.");
}

std::vector<std::string> WarnOfMissingPasswords(client::Client& destination,
                                                const std::vector<client::User>& users,
                                                backup::Meter& meter) {
  std::vector<std::string> names;
  for (const client::User& user : backup::FindMissingCredentials(destination, users)) {
    std::vector<std::string> credentials;
    for (const auto& [mechanism, iterations] : user.iterations) {
      credentials.push_back(
          fmt::format("{} with {} iterations", sasl::NameOf(mechanism), iterations));
    }
    meter.Warn(fmt::format("set the password of user {} again with `garam user create`; it had {}",
                           user.name, fmt::join(credentials, " and ")));
    names.push_back(user.name);
  }
  return names;
}

bool WantsAcls(const Options& options) { return options.Has("acls") || options.Has("only-acls"); }

absl::StatusOr<SecurityReport> CopySecurity(Session& session, const std::vector<Acl>& acls,
                                            const std::vector<client::User>& users,
                                            backup::Meter& meter) {
  ASSIGN_OR_RETURN(client::Client* const destination, session.Connect());
  SecurityReport report;
  const std::vector<std::string> names = WarnOfMissingPasswords(*destination, users, meter);
  if (!users.empty()) {
    boost::json::array listed;
    for (const std::string& name : names) listed.emplace_back(name);
    report.json["users_without_password"] = std::move(listed);
  }
  if (WantsAcls(session.options())) {
    const size_t added = backup::AddAcls(*destination, acls, meter);
    report.text = fmt::format(" Added {}.", Counted(added, "ACL"));
    report.json["acls"] = added;
    report.json["skipped_acls"] = acls.size() - added;
    report.has_skipped_acls = added < acls.size();
  } else if (!acls.empty()) {
    meter.Warn(fmt::format("skipping {}; to add them, run the command again with --only-acls",
                           Counted(acls.size(), "ACL")));
  }
  return report;
}

}  // namespace garam::cli
