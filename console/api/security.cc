// The routes for SCRAM users and ACLs. No response contains a password.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "client/admin/acl_operations.h"
#include "client/admin/security_names.h"
#include "client/core/hint.h"
#include "client/requests/acls.h"
#include "client/requests/users.h"
#include "console/api/json_values.h"
#include "console/api/route.h"

namespace garam::console {
namespace {

namespace json = boost::json;

constexpr size_t kListedUsersOrAclsMax = 1000;

// Keeps the first items whose text contains every word of the input's member `search`, in any case.
// Returns the counts for the response.
template <class T, class TextOf>
Result KeepSearched(const Input& input, std::vector<T>& items, TextOf text_of) {
  constexpr size_t kSearchBytesMax = 256;
  ASSIGN_OR_RETURN(const auto search, input.Or<std::string>("search", ""));
  if (search.size() > kSearchBytesMax) return input.Invalid("search", "at most 256 bytes long");
  const std::set<std::string> words =
      absl::StrSplit(absl::AsciiStrToLower(search), ' ', absl::SkipEmpty());
  json::object counts;
  counts["count"] = items.size();
  std::erase_if(items, [&](const T& item) {
    const std::string text = absl::AsciiStrToLower(text_of(item));
    return std::ranges::any_of(words,
                               [&text](const std::string& word) { return !text.contains(word); });
  });
  counts["matching_count"] = items.size();
  items.resize(std::min(items.size(), kListedUsersOrAclsMax));
  return counts;
}

Result GetScramUsers(const Call& call) {
  ASSIGN_OR_RETURN(std::vector<client::User> users, client::DescribeUsers(call.client));
  const auto text_of = [](const client::User& user) { return user.name; };
  ASSIGN_OR_RETURN(json::object result, KeepSearched(call.input, users, text_of));
  json::array rows;
  for (const client::User& user : users) {
    json::array credentials;
    for (const auto& [mechanism, iterations] : user.iterations) {
      credentials.push_back(json::object{{"mechanism", std::string(sasl::NameOf(mechanism))},
                                         {"iterations", iterations}});
    }
    rows.push_back(json::object{{"name", user.name},
                                {"ref", PercentEncoded(user.name)},
                                {"credentials", std::move(credentials)}});
  }
  result["users"] = std::move(rows);
  return result;
}

// Gives each credential of `user` the input's password.
Result SetScramPassword(const Call& call, const client::User& user) {
  ASSIGN_OR_RETURN(const auto text, call.input.Required<std::string>("password"));
  std::vector<client::Password> passwords;
  passwords.reserve(user.iterations.size());
  for (const auto& [mechanism, count] : user.iterations) {
    passwords.push_back({mechanism, text, count});
  }
  RETURN_IF_ERROR(client::SetPasswords(call.client, user.name, passwords));
  return json::object();
}

Result CreateScramUser(const Call& call) {
  client::User user;
  ASSIGN_OR_RETURN(user.name, call.input.Required<std::string>("name"));
  RETURN_IF_ERROR(admin::CheckNewUserName(user.name));
  ASSIGN_OR_RETURN(const auto only, call.input.Optional<std::string>("mechanism"));
  for (const auto mechanism : {sasl::Mechanism::kScramSha256, sasl::Mechanism::kScramSha512}) {
    if (only && *only != sasl::NameOf(mechanism)) continue;
    user.iterations[mechanism] = sasl::kScramIterationsMin;
  }
  if (user.iterations.empty()) {
    return call.input.Invalid("mechanism", "SCRAM-SHA-256 or SCRAM-SHA-512");
  }
  const absl::Status found = client::DescribeUser(call.client, user.name).status();
  if (client::CodeOf(found) == kafka::ErrorCode::kResourceNotFound) {
    return SetScramPassword(call, user);
  }
  RETURN_IF_ERROR(found);
  return absl::AlreadyExistsError(fmt::format("user '{}' already exists", user.name));
}

absl::StatusOr<client::User> RequestedScramUser(const Call& call) {
  ASSIGN_OR_RETURN(const auto name, call.input.Required<std::string>("name"));
  return client::DescribeUser(call.client, name);
}

Result ChangeScramPassword(const Call& call) {
  ASSIGN_OR_RETURN(const client::User user, RequestedScramUser(call));
  return SetScramPassword(call, user);
}

Result DeleteScramUser(const Call& call) {
  ASSIGN_OR_RETURN(const client::User user, RequestedScramUser(call));
  std::vector<sasl::Mechanism> mechanisms;
  mechanisms.reserve(user.iterations.size());
  for (const auto& [mechanism, count] : user.iterations) mechanisms.push_back(mechanism);
  RETURN_IF_ERROR(client::DeletePasswords(call.client, user.name, mechanisms));
  return json::object();
}

json::array AclOperationsJson(const std::vector<AclOperation>& operations) {
  json::array names;
  for (const AclOperation each : operations) names.emplace_back(std::string(NameOf(each)));
  return names;
}

Result GetSecurity(const Call& call) {
  using enum AclResourceType;
  ASSIGN_OR_RETURN(const client::AccessDescription caller, client::DescribeAccess(call.client));
  json::array types;
  for (const AclResourceType type : {kTopic, kGroup, kTransactionalId, kCluster}) {
    types.push_back(
        json::object{{"name", std::string(NameOf(type))},
                     {"operations", AclOperationsJson(admin::ApplicableOperations(type))},
                     {"producer", AclOperationsJson(admin::ProducerOperations(type))},
                     {"consumer", AclOperationsJson(admin::ConsumerOperations(type))}});
  }
  return json::object{{"user", caller.user},
                      {"host", caller.host},
                      {"has_authorizer", caller.authorizer_enabled},
                      {"resource_types", std::move(types)}};
}

json::object AclJson(const Acl& acl) {
  return {{"principal", acl.principal},
          {"permission", std::string(NameOf(acl.permission))},
          {"operation", std::string(NameOf(acl.operation))},
          {"resource_type", std::string(NameOf(acl.resource_type))},
          {"pattern_type", std::string(NameOf(acl.pattern_type))},
          {"resource_name", acl.resource_name},
          {"host", acl.host},
          {"refs", json::object{{"principal", PercentEncoded(acl.principal)},
                                {"resource_name", PercentEncoded(acl.resource_name)},
                                {"host", PercentEncoded(acl.host)}}}};
}

Result GetAcls(const Call& call) {
  ASSIGN_OR_RETURN(std::vector<Acl> acls, client::DescribeAcls(call.client));
  std::ranges::stable_sort(acls, {}, &Acl::principal);
  const auto text_of = [](const Acl& acl) {
    return fmt::format("{} {} {} {} {} {}", acl.principal, NameOf(acl.permission),
                       NameOf(acl.operation), NameOf(acl.resource_type), acl.resource_name,
                       acl.host);
  };
  ASSIGN_OR_RETURN(json::object result, KeepSearched(call.input, acls, text_of));
  json::array rows;
  for (const Acl& acl : acls) rows.push_back(AclJson(acl));
  result["acls"] = std::move(rows);
  return result;
}

// These three reject ANY and MATCH, with which one request would delete many ACLs.
absl::StatusOr<AclResourceType> ReadAclResourceType(const Input& input) {
  ASSIGN_OR_RETURN(const auto name, input.Required<std::string>("resource_type"));
  const AclResourceType type = AclResourceTypeNamed(name);
  if (type > AclResourceType::kAny) return type;
  return input.Invalid("resource_type", "a resource type, such as TOPIC");
}

absl::StatusOr<AclOperation> ReadAclOperation(const Input& input) {
  ASSIGN_OR_RETURN(const auto name, input.Required<std::string>("operation"));
  const AclOperation operation = AclOperationNamed(name);
  if (operation > AclOperation::kAny) return operation;
  return input.Invalid("operation", "an operation, such as READ");
}

absl::StatusOr<Acl> ReadAclWithoutOperation(const Input& input) {
  Acl acl;
  ASSIGN_OR_RETURN(acl.principal, input.Required<std::string>("principal"));
  ASSIGN_OR_RETURN(acl.host, input.Required<std::string>("host"));
  ASSIGN_OR_RETURN(acl.resource_type, ReadAclResourceType(input));
  ASSIGN_OR_RETURN(acl.resource_name, input.Required<std::string>("resource_name"));
  ASSIGN_OR_RETURN(const auto pattern, input.Required<std::string>("pattern_type"));
  acl.pattern_type = AclPatternTypeNamed(pattern);
  if (acl.pattern_type < AclPatternType::kLiteral) {
    return input.Invalid("pattern_type", "LITERAL or PREFIXED");
  }
  ASSIGN_OR_RETURN(const auto permission, input.Required<std::string>("permission"));
  if (permission != "ALLOW" && permission != "DENY") {
    return input.Invalid("permission", "ALLOW or DENY");
  }
  acl.permission = permission == "ALLOW" ? AclPermission::kAllow : AclPermission::kDeny;
  return acl;
}

absl::StatusOr<std::string> SpellAclHost(const Input& input, const std::string& host) {
  if (std::optional<std::string> spelled = admin::AclHostOf(host)) return *std::move(spelled);
  return input.Invalid("host", "an IP address or *, because brokers do not resolve host names");
}

Result CreateRequestedAcls(const Call& call) {
  ASSIGN_OR_RETURN(Acl acl, ReadAclWithoutOperation(call.input));
  ASSIGN_OR_RETURN(acl.host, SpellAclHost(call.input, acl.host));
  ASSIGN_OR_RETURN(const auto names, call.input.List<std::string>("operations"));
  std::set<Acl> acls;
  for (const std::string& name : names) {
    acl.operation = AclOperationNamed(name);
    if (!admin::IsApplicable(acl.operation, acl.resource_type)) {
      return call.input.Invalid("operations", "operations that apply to the resource type");
    }
    acls.insert(acl);
  }
  if (acls.empty()) return call.input.Invalid("operations", "at least one operation");
  RETURN_IF_ERROR(client::CreateAcls(call.client, {acls.begin(), acls.end()}));
  return json::object();
}

Result DeleteRequestedAcl(const Call& call) {
  ASSIGN_OR_RETURN(Acl acl, ReadAclWithoutOperation(call.input));
  ASSIGN_OR_RETURN(acl.operation, ReadAclOperation(call.input));
  ASSIGN_OR_RETURN(const auto deleted, client::DeleteAcls(call.client, {admin::FilterOfAcl(acl)}));
  json::object result;
  result["deleted_count"] = deleted.size();
  return result;
}

const char* NameOfAccessReason(client::AccessReason reason) {
  switch (reason) {
    case client::AccessReason::kNoAuthorizer:
      return "no_authorizer";
    case client::AccessReason::kSuperUser:
      return "super_user";
    case client::AccessReason::kAcl:
      return "acl";
    case client::AccessReason::kNoAclAtAll:
      return "no_acl_on_resource";
    case client::AccessReason::kNoMatchingAcl:
      break;
  }
  return "no_matching_acl";
}

Result GetAccess(const Call& call) {
  client::AccessQuestion question;
  ASSIGN_OR_RETURN(question.operation, ReadAclOperation(call.input));
  ASSIGN_OR_RETURN(question.resource_type, ReadAclResourceType(call.input));
  ASSIGN_OR_RETURN(question.resource_name, call.input.Required<std::string>("resource_name"));
  ASSIGN_OR_RETURN(question.user, call.input.Optional<std::string>("user"));
  ASSIGN_OR_RETURN(const auto host, call.input.Optional<std::string>("host"));
  if (host) {
    ASSIGN_OR_RETURN(question.host, SpellAclHost(call.input, *host));
  }
  ASSIGN_OR_RETURN(const auto decision, client::DescribeAccess(call.client, question));
  json::object result = {{"is_allowed", decision.allowed},
                         {"reason", NameOfAccessReason(decision.reason)},
                         {"host", question.host.value_or(decision.host)}};
  if (decision.acl) result["acl"] = AclJson(*decision.acl);
  return result;
}

// Kafka's error does not name the missing right.
template <Result (*Handler)(const Call&)>
Result WithRightsHint(const Call& call) {
  Result result = Handler(call);
  if (client::CodeOf(result.status()) != kafka::ErrorCode::kClusterAuthorizationFailed)
    return result;
  return client::WithHint(result.status(),
                          "Viewing users, ACLs and the access of others needs Describe on the "
                          "cluster. Changing users and ACLs needs Alter on the cluster.");
}

}  // namespace

std::vector<Route> SecurityRoutes() {
  using enum ConsoleMode;
  return {{"GET", "/security", kMetadata, GetSecurity},
          {"GET", "/users", kMetadata, WithRightsHint<GetScramUsers>},
          {"POST", "/users", kReadWrite, WithRightsHint<CreateScramUser>},
          {"PATCH", "/user", kReadWrite, WithRightsHint<ChangeScramPassword>},
          {"DELETE", "/user", kReadWrite, WithRightsHint<DeleteScramUser>},
          {"GET", "/acls", kMetadata, WithRightsHint<GetAcls>},
          {"POST", "/acls", kReadWrite, WithRightsHint<CreateRequestedAcls>},
          {"DELETE", "/acl", kReadWrite, WithRightsHint<DeleteRequestedAcl>},
          {"GET", "/access", kMetadata, WithRightsHint<GetAccess>}};
}

}  // namespace garam::console
