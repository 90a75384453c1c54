// garam user.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <cstdio>
#include <ostream>

#include "absl/strings/ascii.h"
#include "cli/garam/acl_words.h"
#include "cli/garam/commands.h"
#include "cli/garam/hints.h"
#include "cli/garam/security/client_file.h"
#include "cli/garam/security/password.h"
#include "cli/garam/session.h"
#include "cli/shared/whole_file.h"
#include "client/admin/security_names.h"
#include "client/requests/acls.h"
#include "client/requests/users.h"
#include "common/escape.h"
#include "common/status.h"
#include "common/text/text_file.h"

namespace garam::cli {
namespace {

using Type = Option::Type;

absl::StatusOr<int> ListScramUsers(Session& session) {
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  ASSIGN_OR_RETURN(const std::vector<client::User> users, client::DescribeUsers(*client));
  Table table({"user", "mechanisms", "iterations"});
  for (const client::User& user : users) {
    boost::json::array mechanisms;
    std::vector<int32_t> iterations;
    for (const auto& [mechanism, count] : user.iterations) {
      mechanisms.emplace_back(std::string(sasl::NameOf(mechanism)));
      iterations.push_back(count);
    }
    table.Add({user.name, std::move(mechanisms), ListOf(iterations)});
  }
  session.Print(table, "There are no SCRAM users. Create one with `garam user create USER`.");
  return 0;
}

absl::StatusOr<client::User> FindScramUser(client::Client& client, const std::string& name) {
  absl::StatusOr<client::User> user = client::DescribeUser(client, name);
  if (client::CodeOf(user.status()) != kafka::ErrorCode::kResourceNotFound) return user;
  return ErrorWithHint(fmt::format("user '{}' does not exist", name),
                       "`garam user list` lists the SCRAM users. Users in a broker's JAAS "
                       "configuration are changed there.");
}

// The settings of this command's own connection that another user needs too. The caller's key store
// and login are left out.
absl::StatusOr<client::Properties> UserFileProperties(Session& session, const std::string& name,
                                                      const client::Password& password) {
  ASSIGN_OR_RETURN(const client::Properties own, session.ClientProperties());
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  client::Properties properties;
  for (const char* key : {"bootstrap.servers", "ssl.endpoint.identification.algorithm",
                          "garam.ssl.crl.location", "ssl.crl.location"}) {
    if (own.contains(key)) properties[key] = own.at(key);
  }
  // The trust store's file or password may also be that of the caller's key store.
  const std::shared_ptr<const tls::Context>& context = client->settings().security.tls_context;
  if (context != nullptr && !context->material().trusted_pem.empty()) {
    properties["ssl.truststore.type"] = "PEM";
    properties["ssl.truststore.certificates"] = context->material().trusted_pem;
  }
  const bool has_tls = context != nullptr;
  properties["security.protocol"] = has_tls ? "SASL_SSL" : "SASL_PLAINTEXT";
  properties["sasl.mechanism"] = std::string(sasl::NameOf(password.mechanism));
  properties["sasl.jaas.config"] = JaasLoginText(password.mechanism, name, password.text);
  return properties;
}

// Whether the error shows that the cluster has changed no password.
bool IsRejection(const absl::Status& error) {
  using enum kafka::ErrorCode;
  const kafka::ErrorCode code = client::CodeOf(error);
  return code == kClusterAuthorizationFailed || code == kUnacceptableCredential ||
         code == kUnsupportedSaslMechanism || code == kUnsupportedVersion;
}

// Gives every credential of `user` a new password, and prints `done`.
absl::StatusOr<int> SetUserPassword(Session& session, const client::User& user,
                                    const std::string& done, boost::json::object result) {
  const Options& options = session.options();
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  if (user.iterations.empty()) return client::IncompleteResponse();
  ASSIGN_OR_RETURN(const std::string text, ObtainNewPassword(session));
  std::vector<client::Password> passwords;
  for (const auto& [mechanism, count] : user.iterations) {
    passwords.push_back(
        {mechanism, text, static_cast<int32_t>(options.Number("iterations").value_or(count))});
  }
  // The file comes first, so that a generated password cannot be lost.
  const std::optional<std::string> file = options.Text("save");
  if (file) {
    ASSIGN_OR_RETURN(const client::Properties properties,
                     UserFileProperties(session, user.name, passwords.front()));
    RETURN_IF_ERROR(CreateWholeFile(*file, PropertiesFileText(properties), FileReaders::kOwner));
  }
  if (const absl::Status status = client::SetPasswords(*client, user.name, passwords);
      !status.ok()) {
    if (!IsRejection(status)) {
      return client::WithHint(status,
                              fmt::format("The new password may be in force for some mechanisms. "
                                          "Set it again with `garam user password {}`.",
                                          ShellWord(user.name)));
    }
    if (file) std::remove(file->c_str());
    return status;
  }
  std::string lines = session.terminal().Escape(done) + "\n";
  if (file) {
    lines += fmt::format("The client settings are in {}.\n", session.terminal().Escape(*file));
    result["file"] = *file;
  } else if (options.Has("generate")) {
    lines += fmt::format("Password: {}\n", text);
    result["password"] = text;
  }
  session.Print(lines, result);
  return 0;
}

absl::StatusOr<client::User> NewScramUser(const Options& options) {
  client::User user{UserNameOf(options.words()[0])};
  RETURN_IF_ERROR(admin::CheckNewUserName(user.name));
  const std::string wanted = absl::AsciiStrToUpper(options.Text("mechanism").value_or(""));
  for (const auto mechanism : {sasl::Mechanism::kScramSha256, sasl::Mechanism::kScramSha512}) {
    if (!wanted.empty() && wanted != sasl::NameOf(mechanism)) continue;
    user.iterations[mechanism] = sasl::kScramIterationsMin;
  }
  if (!user.iterations.empty()) return user;
  return ErrorWithHint(fmt::format("--mechanism cannot be '{}'", wanted),
                       "Use SCRAM-SHA-256 or SCRAM-SHA-512, or omit the option for both.");
}

absl::StatusOr<int> CreateScramUser(Session& session) {
  ASSIGN_OR_RETURN(const client::User user, NewScramUser(session.options()));
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  const absl::Status found = client::DescribeUser(*client, user.name).status();
  if (client::CodeOf(found) == kafka::ErrorCode::kResourceNotFound) {
    return SetUserPassword(session, user, fmt::format("Created user {}.", user.name),
                           {{"user", user.name}, {"created", true}});
  }
  RETURN_IF_ERROR(found);
  if (!session.options().Has("if-not-exists")) {
    return ErrorWithHint(fmt::format("user '{}' already exists", user.name),
                         "`garam user password USER` changes a password.");
  }
  session.Print(fmt::format("User {} already exists.", session.terminal().Escape(user.name)),
                {{"user", user.name}, {"created", false}});
  return 0;
}

absl::StatusOr<int> ChangeScramPassword(Session& session) {
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  ASSIGN_OR_RETURN(const client::User user, FindScramUser(*client, UserNameOf(session.words()[0])));
  return SetUserPassword(session, user, fmt::format("Changed the password of {}.", user.name),
                         {{"user", user.name}, {"changed", true}});
}

absl::Status DeleteScramUser(Session& session, client::Client& client, const std::string& name) {
  ASSIGN_OR_RETURN(const client::User user, FindScramUser(client, name));
  std::vector<sasl::Mechanism> mechanisms;
  for (const auto& each : user.iterations) mechanisms.push_back(each.first);
  RETURN_IF_ERROR(client::DeletePasswords(client, name, mechanisms));
  session.Print(fmt::format("Deleted user {}.", session.terminal().Escape(name)),
                {{"user", name}, {"deleted", true}});
  // This request fails on a cluster without an authorizer, which has no ACLs to mention.
  const auto acls = client::DescribeAcls(client, {.principal = "User:" + name});
  // Removing a Deny ACL would give the user's open connections more rights.
  const auto allows = [](const Acl& acl) { return acl.permission == AclPermission::kAllow; };
  if (acls.ok() && !acls->empty() && std::ranges::all_of(*acls, allows)) {
    session.PrintNote(fmt::format(
        "The user still has {}. Connections that are open keep their rights until you run `garam "
        "acl remove {} --all`.",
        Counted(acls->size(), "ACL"), ShellWord(name)));
  } else if (acls.ok() && !acls->empty()) {
    session.PrintNote(fmt::format(
        "The user still has {}. Keep those that deny while the user's connections are open.",
        Counted(acls->size(), "ACL")));
  }
  return absl::OkStatus();
}

absl::StatusOr<int> DeleteScramUsers(Session& session) {
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  return session.ForEach(session.words(), [&](const std::string& word) {
    return DeleteScramUser(session, *client, UserNameOf(word));
  });
}

constexpr Option kUserGenerate{
    .name = "generate", .help = "Generate a random password, and print it unless --save is given."};
constexpr Option kUserPasswordFile{.name = "password-file",
                                   .help = "Take the password from the first line of this file.",
                                   .type = Type::kText,
                                   .value = "FILE"};
constexpr Option kUserSave{
    .name = "save",
    .help = "Write the user's client settings to this new file, for --command-config and Java.",
    .type = Type::kText,
    .value = "FILE"};
constexpr Option kUserIterations{
    .name = "iterations",
    .help = "The rounds of password hashing, from 4096 (default for a new user) to 16384.",
    .type = Type::kInteger,
    .value = "COUNT"};
constexpr Option kUserCreateOptions[] = {
    kUserGenerate,
    kUserPasswordFile,
    kUserSave,
    kUserIterations,
    {.name = "mechanism",
     .help = "Create a credential only for this mechanism; default: both.",
     .type = Type::kText,
     .value = "SCRAM-SHA-256|SCRAM-SHA-512"},
    {.name = "if-not-exists", .help = "Succeed without a change if the user exists."},
};
constexpr Option kUserPasswordOptions[] = {kUserGenerate, kUserPasswordFile, kUserSave,
                                           kUserIterations};
constexpr std::string_view kUserPasswordDetails =
    "Without --generate and --password-file, the command prompts for the password on a terminal,\n"
    "and otherwise reads the first line of standard input.";

}  // namespace

std::span<const Action> UserActions() {
  static constexpr Action kActions[] = {
      {.name = "list",
       .summary = "List the SCRAM users.",
       .examples = "garam user list",
       .run = ListScramUsers,
       .details = "Users of a JAAS configuration, of certificates and of tokens are not listed."},
      {.name = "create",
       .words = "NAME",
       .summary = "Create a SCRAM user.",
       .examples = "garam user create alice\n"
                   "garam user create orders-app --generate --save orders-app.properties\n"
                   "garam user create bob --password-file /run/secrets/bob",
       .options = kUserCreateOptions,
       .run = CreateScramUser,
       .details = kUserPasswordDetails},
      {.name = "password",
       .words = "USER",
       .summary = "Change a user's password for all of its mechanisms.",
       .examples = "garam user password alice\ngaram user password alice --generate",
       .options = kUserPasswordOptions,
       .run = ChangeScramPassword,
       .details = kUserPasswordDetails},
      {.name = "delete",
       .words = "USER...",
       .summary = "Delete SCRAM users.",
       .examples = "garam user delete alice",
       .run = DeleteScramUsers,
       .details = "The user's ACLs and open connections remain. `garam acl remove USER --all` "
                  "removes the ACLs."},
  };
  return kActions;
}

}  // namespace garam::cli
