// garam acl list, allow, deny and remove.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/object.hpp>

#include "cli/garam/acl_words.h"
#include "cli/garam/commands.h"
#include "cli/garam/hints.h"
#include "cli/garam/security/access.h"
#include "cli/garam/session.h"
#include "client/admin/acl_operations.h"
#include "client/requests/acls.h"
#include "common/status.h"

namespace garam::cli {
namespace {

using Type = Option::Type;

FinalStar FinalStarOf(const Options& options) {
  return options.Has("literal") ? FinalStar::kLetter : FinalStar::kPrefix;
}

absl::StatusOr<int> ListAclRules(Session& session) {
  AclFilter filter;
  if (const auto word = session.options().Text("resource")) {
    ASSIGN_OR_RETURN(const Acl resource, ParseResourceWord(*word, FinalStar::kPrefix));
    const bool is_prefix = resource.pattern_type == AclPatternType::kPrefixed;
    filter.resource_type = resource.resource_type;
    filter.resource_name = resource.resource_name;
    filter.pattern_type = is_prefix ? AclPatternType::kPrefixed : AclPatternType::kMatch;
  }
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  ASSIGN_OR_RETURN(std::vector<Acl> acls, client::DescribeAcls(*client, filter));
  if (!session.words().empty()) {
    const std::string principal = "User:" + UserNameOf(session.words()[0]);
    std::erase_if(acls, [&](const Acl& acl) {
      return acl.principal != principal && acl.principal != "User:*";
    });
  }
  std::ranges::stable_sort(acls, {}, &Acl::principal);
  session.Print(AclTable(acls),
                "No ACL was found. Add one with `garam acl allow USER OPERATION RESOURCE`.");
  return 0;
}

// The ACLs of USER OPERATION RESOURCE... and --host.
absl::StatusOr<std::vector<Acl>> AclsOfArguments(const Options& options, AclPermission permission) {
  const std::vector<std::string>& words = options.words();
  const std::string user = UserNameOf(words[0]);
  if (user.empty()) return ErrorWithHint("USER is empty", "Give a name, or '*' for all users.");
  ASSIGN_OR_RETURN(std::vector<std::string> hosts, HostOptions(options));
  if (hosts.empty()) hosts = {"*"};
  std::vector<Acl> acls;
  for (const std::string& host : hosts) {
    const Acl entry{.principal = "User:" + user, .host = host, .permission = permission};
    ASSIGN_OR_RETURN(
        const std::vector<Acl> of_host,
        AclsOfWords(entry, words[1], std::span(words).subspan(2), FinalStarOf(options)));
    acls.insert(acls.end(), of_host.begin(), of_host.end());
  }
  return acls;
}

// `field` is the JSON field that reports the change.
void PrintAclChanges(Session& session, const std::vector<Acl>& acls, std::string_view verb,
                     const char* field) {
  for (const Acl& acl : acls) {
    boost::json::value result = AclTable({acl}).Json().front();
    result.as_object()[field] = true;
    session.Print(session.terminal().Escape(fmt::format("{}: {}", verb, SentenceOfAcl(acl))),
                  result);
  }
}

absl::StatusOr<int> AddAclRules(Session& session, AclPermission permission) {
  ASSIGN_OR_RETURN(const std::vector<Acl> acls, AclsOfArguments(session.options(), permission));
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  RETURN_IF_ERROR(client::CreateAcls(*client, acls));
  PrintAclChanges(session, acls, "Added", "added");
  const auto is_group = [](const Acl& acl) { return acl.resource_type == AclResourceType::kGroup; };
  if (session.words()[1].contains("consumer") && std::ranges::none_of(acls, is_group)) {
    session.PrintNote("A consumer in a group also needs the group: add group:NAME.");
  }
  return 0;
}

absl::StatusOr<int> AllowAclRules(Session& session) {
  return AddAclRules(session, AclPermission::kAllow);
}
absl::StatusOr<int> DenyAclRules(Session& session) {
  return AddAclRules(session, AclPermission::kDeny);
}

absl::StatusOr<std::vector<AclFilter>> RemovalFilters(const Options& options) {
  const std::vector<std::string>& words = options.words();
  if (options.Has("all") ? words.size() > 1 : words.size() < 3) {
    return ErrorWithHint("give either OPERATION and RESOURCE, or --all",
                         "For example: garam acl remove alice read topic:orders");
  }
  std::vector<AclFilter> filters;
  if (options.Has("all")) {
    AclFilter filter{.principal = "User:" + UserNameOf(words[0])};
    if (options.Has("deny")) filter.permission = AclPermission::kDeny;
    ASSIGN_OR_RETURN(const std::vector<std::string> hosts, HostOptions(options));
    if (hosts.empty()) filters.push_back(filter);
    for (const std::string& host : hosts) filters.emplace_back(filter).host = host;
    return filters;
  }
  const auto permission = options.Has("deny") ? AclPermission::kDeny : AclPermission::kAllow;
  ASSIGN_OR_RETURN(const std::vector<Acl> acls, AclsOfArguments(options, permission));
  for (const Acl& acl : acls) {
    filters.push_back(admin::FilterOfAcl(acl));
    if (!options.Has("host")) filters.back().host.reset();
  }
  return filters;
}

absl::StatusOr<int> RemoveAclRules(Session& session) {
  ASSIGN_OR_RETURN(const std::vector<AclFilter> filters, RemovalFilters(session.options()));
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  ASSIGN_OR_RETURN(const std::vector<Acl> removed, client::DeleteAcls(*client, filters));
  if (removed.empty()) {
    return ErrorWithHint("no such ACL exists",
                         "`garam acl list USER` lists a user's ACLs. Add --deny to remove an ACL "
                         "that denies.");
  }
  PrintAclChanges(session, removed, "Removed", "removed");
  return 0;
}

constexpr Option kAclLiteral{.name = "literal",
                             .help = "Treat * in a longer name as an ordinary character."};
constexpr Option kAclListOptions[] = {
    {.name = "resource",
     .help = "List only the ACLs that cover this resource.",
     .type = Type::kText,
     .value = "RESOURCE"},
};
constexpr Option kAclAddOptions[] = {
    {.name = "host",
     .help = "Apply the ACL only to clients at this IP address; repeatable.",
     .type = Type::kText,
     .value = "ADDRESS",
     .is_repeatable = true},
    kAclLiteral,
};
constexpr Option kAclRemoveOptions[] = {
    {.name = "deny", .help = "Remove ACLs that deny, instead of ACLs that allow."},
    {.name = "all", .help = "Remove all ACLs that name the user, whether they allow or deny."},
    {.name = "host",
     .help = "Remove only the ACLs for this IP address, or for '*'; repeatable; default: all.",
     .type = Type::kText,
     .value = "ADDRESS",
     .is_repeatable = true},
    kAclLiteral,
};
constexpr Option kAclCheckOptions[] = {
    {.name = "host",
     .help = "The IP address of the user's client; default: the address of this command.",
     .type = Type::kText,
     .value = "ADDRESS"},
};
constexpr std::string_view kAclWordsDetails =
    "USER is a name, or '*' for all users.\n"
    "OPERATION is a comma-separated list of read, write, create, delete, alter, describe,\n"
    "describe-configs, alter-configs and all. To allow what a client needs, use producer (write,\n"
    "create and describe) or consumer (read and describe on topics, read on groups).\n"
    "RESOURCE is topic:NAME, group:NAME, transactional-id:NAME or cluster. A name without a type\n"
    "is a topic. 'topic:orders-*' covers a prefix, and 'topic:*' covers all topics.";

}  // namespace

std::span<const Action> AclActions() {
  static constexpr Action kActions[] = {
      {.name = "list",
       .words = "[USER]",
       .summary = "List all ACLs, or those that apply to a user.",
       .examples = "garam acl list\ngaram acl list alice\ngaram acl list --resource topic:orders",
       .options = kAclListOptions,
       .run = ListAclRules},
      {.name = "allow",
       .words = "USER OPERATION RESOURCE...",
       .summary = "Allow a user operations on resources.",
       .examples = "garam acl allow alice producer topic:orders\n"
                   "garam acl allow bob consumer topic:orders group:billing\n"
                   "garam acl allow carol read,write 'topic:test-*'\n"
                   "garam acl allow monitor describe cluster 'topic:*' 'group:*'",
       .options = kAclAddOptions,
       .run = AllowAclRules,
       .details = kAclWordsDetails},
      {.name = "deny",
       .words = "USER OPERATION RESOURCE...",
       .summary = "Deny a user operations on resources, whatever other ACLs allow.",
       .examples = "garam acl deny bob read topic:salaries\n"
                   "garam acl deny '*' all 'topic:*' --host 192.0.2.7",
       .options = kAclAddOptions,
       .run = DenyAclRules,
       .details = kAclWordsDetails},
      {.name = "remove",
       .words = "USER [OPERATION] [RESOURCE...]",
       .summary = "Remove the ACLs that allow or deny has added.",
       .examples = "garam acl remove alice producer topic:orders\n"
                   "garam acl remove --deny bob read topic:salaries\n"
                   "garam acl remove alice --all",
       .options = kAclRemoveOptions,
       .run = RemoveAclRules,
       .details = kAclWordsDetails},
      {.name = "check",
       .words = "USER OPERATION RESOURCE",
       .summary = "Show whether a user may perform an operation, and which rule decides.",
       .examples = "garam acl check bob read topic:orders\n"
                   "garam acl check bob read group:billing --host 192.0.2.7",
       .options = kAclCheckOptions,
       .run = CheckAccess,
       .details = "The exit code is 0 only if the operation is allowed. To check another user or "
                  "host, you need\nthe right to describe the cluster."},
  };
  return kActions;
}

}  // namespace garam::cli
