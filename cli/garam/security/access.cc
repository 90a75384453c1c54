#include "cli/garam/security/access.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/json/object.hpp>

#include "cli/garam/acl_words.h"
#include "cli/garam/commands.h"
#include "cli/garam/hints.h"
#include "client/admin/security_names.h"
#include "client/requests/acls.h"
#include "common/clock.h"
#include "common/status.h"

namespace garam::cli {
namespace {

using client::AccessDescription;
using client::AccessQuestion;
using client::AccessReason;

bool LacksDescribeAccess(const absl::Status& status) {
  return client::CodeOf(status) == kafka::ErrorCode::kUnsupportedVersion;
}

// Whether `acl`, which covers the resource, applies to the user, the host and the operation.
bool AclApplies(const Acl& acl, const AccessQuestion& question) {
  using Op = AclOperation;
  if (acl.principal != "User:*" && acl.principal != "User:" + *question.user) return false;
  if (acl.host != "*" && acl.host != question.host) return false;
  if (acl.operation == Op::kAll || acl.operation == question.operation) return true;
  if (acl.permission != AclPermission::kAllow) return false;
  if (question.operation == Op::kDescribeConfigs) return acl.operation == Op::kAlterConfigs;
  return question.operation == Op::kDescribe &&
         (acl.operation == Op::kRead || acl.operation == Op::kWrite ||
          acl.operation == Op::kDelete || acl.operation == Op::kAlter);
}

// Applies the rules of Kafka's StandardAuthorizer to the ACLs that the cluster lists.
absl::StatusOr<AccessDescription> DecideFromListedAcls(client::Client& client,
                                                       const AccessQuestion& question) {
  const auto acls = client::DescribeAcls(client, {.resource_type = question.resource_type,
                                                  .pattern_type = AclPatternType::kMatch,
                                                  .resource_name = question.resource_name});
  if (client::CodeOf(acls.status()) == kafka::ErrorCode::kSecurityDisabled) {
    return AccessDescription{.allowed = true, .reason = AccessReason::kNoAuthorizer};
  }
  RETURN_IF_ERROR(acls.status());
  AccessDescription decision{.authorizer_enabled = true};
  for (const Acl& acl : *acls) {
    if (!AclApplies(acl, question)) continue;
    decision.allowed = acl.permission == AclPermission::kAllow;
    decision.reason = AccessReason::kAcl;
    decision.acl = acl;
    if (!decision.allowed) break;
  }
  return decision;
}

struct ReasonText {
  std::string name;  // For JSON.
  std::string sentence;
};

ReasonText ReasonTextOf(const AccessDescription& decision) {
  switch (decision.reason) {
    case AccessReason::kNoAuthorizer:
      return {"no_authorizer", "The cluster has no authorizer, so it allows everything."};
    case AccessReason::kSuperUser:
      return {"super_user", "The user is in super.users."};
    case AccessReason::kAcl:
      if (!decision.acl) break;
      return {"acl", fmt::format("This ACL decides: {}.", SentenceOfAcl(*decision.acl))};
    case AccessReason::kNoMatchingAcl:
      return {"no_matching_acl", "No ACL allows it."};
    case AccessReason::kNoAclAtAll:
      return {"no_acl_on_resource",
              "No ACL covers the resource, and allow.everyone.if.no.acl.found is true."};
  }
  return {"unknown", "This command does not know the broker's reason."};
}

void PrintDecision(Session& session, const Acl& wanted, const std::optional<std::string>& host,
                   const AccessDescription& decision) {
  const Terminal& terminal = session.terminal();
  const ReasonText reason = ReasonTextOf(decision);
  std::string text = terminal.Paint(decision.allowed ? "allowed" : "denied",
                                    decision.allowed ? Colour::kGood : Colour::kBad);
  text +=
      terminal.Escape(fmt::format(": {} {} on {}{}", wanted.principal, AclWord(wanted.operation),
                                  ResourceWord(wanted), host ? " from " + *host : std::string()));
  text += "\n" + terminal.Escape(reason.sentence) + "\n";
  std::optional<std::string> remedy;
  if (!decision.allowed && decision.acl) {
    remedy = "garam acl remove --deny " + ArgumentsOfAcl(*decision.acl);
    text += fmt::format("To remove this ACL and check again, run:\n  {}\n", *remedy);
  } else if (!decision.allowed) {
    remedy = "garam acl allow " + ArgumentsOfAcl(wanted);
    text += fmt::format("To allow it, run:\n  {}\n", *remedy);
  }
  boost::json::object result;
  result["allowed"] = decision.allowed;
  result["reason"] = reason.name;
  result["acl"] = decision.acl ? AclTable({*decision.acl}).Json().front() : boost::json::value();
  result["host"] = OrNull(host);
  result["remedy"] = OrNull(remedy);
  session.Print(text, result);
}

// The caller according to the client's own settings, once the broker has accepted them.
absl::StatusOr<AccessDescription> CallerFromSettings(client::Client& client) {
  RETURN_IF_ERROR(client.Cluster().status());
  const client::Security& security = client.settings().security;
  AccessDescription caller{.user = std::string(kAnonymousUser),
                           .security_protocol = std::string(NameOf(security.protocol))};
  if (security.login) {
    caller.user = security.login->username;
    caller.login_method = sasl::NameOf(security.login->mechanism);
    if (security.login->mechanism != sasl::Mechanism::kOAuthBearer) return caller;
    ASSIGN_OR_RETURN(const sasl::BearerToken token,
                     sasl::ObtainToken(*security.login, SystemClock().WallMs()));
    caller.user = token.principal;
  } else if (security.tls_context != nullptr && security.tls_context->certificate()) {
    caller.user = security.tls_context->certificate()->subject;
    caller.login_method = "certificate";
  }
  return caller;
}

absl::StatusOr<int> WhoAmI(Session& session) {
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  absl::StatusOr<AccessDescription> caller = client::DescribeAccess(*client);
  const bool is_confirmed = !LacksDescribeAccess(caller.status());
  if (!is_confirmed) caller = CallerFromSettings(*client);
  RETURN_IF_ERROR(caller.status());
  std::string text;
  boost::json::object result;
  const auto add = [&](const char* label, const char* field, const boost::json::value& value) {
    text += fmt::format("{:12}{}\n", label, session.terminal().Escape(TextOf(value)));
    result[field] = value;
  };
  const auto known = [](const std::string& value) {
    return value.empty() ? boost::json::value() : boost::json::value(value);
  };
  const auto confirmed = [&](bool value) {
    return is_confirmed ? boost::json::value(value) : boost::json::value();
  };
  add("Principal", "principal", known("User:" + caller->user));
  add("Login", "login", known(caller->login_method));
  add("Protocol", "protocol", known(caller->security_protocol));
  add("Listener", "listener", known(caller->listener));
  add("Address", "host", known(caller->host));
  add("Authorizer", "authorizer", confirmed(caller->authorizer_enabled));
  add("Super user", "super_user", confirmed(caller->is_super_user));
  session.Print(text, result);
  if (!is_confirmed) {
    session.PrintNote(
        "This broker cannot report the principal, so it is taken from the client's settings. The "
        "broker may map it to another name.");
  }
  return 0;
}

}  // namespace

absl::StatusOr<std::vector<std::string>> HostOptions(const Options& options) {
  std::vector<std::string> hosts = options.Texts("host");
  for (std::string& host : hosts) {
    const std::optional<std::string> spelled = admin::AclHostOf(host);
    if (!spelled) {
      return ErrorWithHint(fmt::format("--host cannot be '{}'", host),
                           "Give an IP address. Brokers do not resolve the host names in ACLs.");
    }
    host = *spelled;
  }
  return hosts;
}

absl::StatusOr<int> CheckAccess(Session& session) {
  const std::vector<std::string>& words = session.words();
  ASSIGN_OR_RETURN(Acl wanted, ParseResourceWord(words[2], FinalStar::kLetter));
  ASSIGN_OR_RETURN(wanted.operation, ParseOperationWord(words[1], wanted.resource_type));
  if (wanted.operation == AclOperation::kAll) {
    return ErrorWithHint("no request needs the operation 'all'",
                         "Check one operation, such as read or write.");
  }
  AccessQuestion question{wanted.operation, wanted.resource_type, wanted.resource_name,
                          UserNameOf(words[0])};
  wanted.principal = "User:" + *question.user;
  ASSIGN_OR_RETURN(const std::vector<std::string> hosts, HostOptions(session.options()));
  if (!hosts.empty()) question.host = hosts.front();
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  absl::StatusOr<AccessDescription> decision = client::DescribeAccess(*client, question);
  const bool is_confirmed = !LacksDescribeAccess(decision.status());
  if (!is_confirmed) decision = DecideFromListedAcls(*client, question);
  RETURN_IF_ERROR(decision.status());
  if (is_confirmed && !question.host) question.host = decision->host;
  PrintDecision(session, wanted, question.host, *decision);
  if (!is_confirmed && decision->authorizer_enabled) {
    session.PrintNote(
        "This broker cannot report its decision, so the result follows from its ACLs alone. "
        "super.users and allow.everyone.if.no.acl.found may allow more.");
  }
  return decision->allowed ? 0 : 1;
}

std::span<const Action> WhoAmIActions() {
  static constexpr Action kActions[] = {
      {.name = "",
       .summary = "Show the principal that the broker sees, spelled as ACLs must spell it.",
       .examples = "garam whoami --command-config alice.properties",
       .run = WhoAmI},
  };
  return kActions;
}

}  // namespace garam::cli
