#include "cli/garam/acl_words.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "cli/garam/hints.h"
#include "cli/garam/terminal.h"
#include "client/admin/acl_operations.h"
#include "common/escape.h"
#include "common/status.h"

namespace garam::cli {
namespace {

constexpr std::string_view kResourceWordHint =
    "A resource is topic:NAME, group:NAME, transactional-id:NAME or cluster.";

// Adds the operations that `word` stands for on a resource of `type`.
absl::Status AddOperationsOfWord(const std::string& word, AclResourceType type,
                                 std::set<AclOperation>& operations) {
  if (word != "producer" && word != "consumer") {
    ASSIGN_OR_RETURN(const AclOperation operation, ParseOperationWord(word, type));
    operations.insert(operation);
    return absl::OkStatus();
  }
  const auto needed =
      word == "producer" ? admin::ProducerOperations(type) : admin::ConsumerOperations(type);
  operations.insert(needed.begin(), needed.end());
  return absl::OkStatus();
}

}  // namespace

std::string UserNameOf(std::string_view word) {
  return std::string(word.substr(word.starts_with(kAclUserPrefix) ? kAclUserPrefix.size() : 0));
}

std::string WordOfName(std::string_view enumerator) {
  std::string word = absl::AsciiStrToLower(std::string(enumerator));
  std::ranges::replace(word, '_', '-');
  return word;
}

std::vector<std::string> OperationWords() {
  std::vector<std::string> words = {"producer", "consumer"};
  for (auto code = static_cast<int>(AclOperation::kAll);
       code <= static_cast<int>(AclOperation::kTwoPhaseCommit); ++code) {
    words.push_back(AclWord(static_cast<AclOperation>(code)));
  }
  return words;
}

absl::StatusOr<Acl> ParseResourceWord(const std::string& word, FinalStar star) {
  if (word == "cluster" || word == "cluster:kafka-cluster") {
    return Acl{.resource_type = AclResourceType::kCluster,
               .resource_name = std::string(kAclClusterName)};
  }
  Acl acl{.resource_type = AclResourceType::kTopic, .resource_name = word};
  if (const size_t colon = word.find(':'); colon != std::string::npos) {
    acl.resource_type = AclResourceTypeNamed(word.substr(0, colon));
    acl.resource_name = word.substr(colon + 1);
  }
  if (admin::ApplicableOperations(acl.resource_type).empty() || acl.resource_name.empty() ||
      acl.resource_type == AclResourceType::kCluster) {
    return ErrorWithHint(fmt::format("'{}' is not a resource", word), kResourceWordHint);
  }
  std::string& name = acl.resource_name;
  if (star == FinalStar::kLetter || name == "*") return acl;
  if (name.ends_with('*')) {
    name.pop_back();
    acl.pattern_type = AclPatternType::kPrefixed;
  }
  if (!name.contains('*')) return acl;
  return ErrorWithHint(
      fmt::format("'{}' has a * before its end", word),
      "An ACL covers one name, a prefix such as 'topic:orders-*', or all names, as "
      "in 'topic:*'. With --literal, * is an ordinary character.");
}

std::string ResourceWord(const Acl& acl) {
  if (acl.resource_type == AclResourceType::kCluster) return "cluster";
  return fmt::format("{}:{}{}", AclWord(acl.resource_type), acl.resource_name,
                     acl.pattern_type == AclPatternType::kPrefixed ? "*" : "");
}

absl::StatusOr<AclOperation> ParseOperationWord(const std::string& word, AclResourceType type) {
  const AclOperation operation = AclOperationNamed(word);
  if (admin::IsApplicable(operation, type)) return operation;
  std::vector<std::string> words;
  for (const AclOperation each : admin::ApplicableOperations(type)) words.push_back(AclWord(each));
  return ErrorWithHint(fmt::format("'{}' is not an operation on a {}", word, AclWord(type)),
                       fmt::format("The operations are {}.", fmt::join(words, ", ")));
}

absl::StatusOr<std::vector<Acl>> AclsOfWords(const Acl& entry, const std::string& operations,
                                             std::span<const std::string> resources,
                                             FinalStar star) {
  const std::vector<std::string> words = absl::StrSplit(absl::AsciiStrToLower(operations), ',');
  const bool has_role =
      std::ranges::count(words, "producer") + std::ranges::count(words, "consumer") > 0;
  if (has_role && entry.permission == AclPermission::kDeny) {
    return ErrorWithHint("producer and consumer cannot be denied, because both include describe",
                         "Deny write to stop a producer, or read to stop a consumer.");
  }
  std::set<Acl> acls;
  for (const std::string& resource : resources) {
    ASSIGN_OR_RETURN(Acl acl, ParseResourceWord(resource, star));
    std::set<AclOperation> chosen;
    for (const std::string& word : words) {
      RETURN_IF_ERROR(AddOperationsOfWord(word, acl.resource_type, chosen));
    }
    if (chosen.empty()) {
      return ErrorWithHint(fmt::format("a {} does not use {}", operations, ResourceWord(acl)),
                           "A producer uses topics and transactional IDs, and a consumer uses "
                           "topics and groups.");
    }
    acl.principal = entry.principal;
    acl.host = entry.host;
    acl.permission = entry.permission;
    for (const AclOperation operation : chosen) {
      acl.operation = operation;
      acls.insert(acl);
    }
  }
  return std::vector<Acl>(acls.begin(), acls.end());
}

std::string ArgumentsOfAcl(const Acl& acl) {
  const std::string user = UserNameOf(acl.principal);
  // Without its type, such a name would look like an option, or lose its own beginning.
  const bool needs_type = user.starts_with('-') || UserNameOf(user) != user;
  std::string text = fmt::format("{} {} {}", ShellWord(needs_type ? acl.principal : user),
                                 AclWord(acl.operation), ShellWord(ResourceWord(acl)));
  if (acl.resource_name != "*" && acl.resource_name.contains('*')) {
    text += " --literal";
  }
  // Without --host, `garam acl remove` would also remove the denials of single hosts.
  if (acl.host != "*" || acl.permission == AclPermission::kDeny) {
    text += " --host " + ShellWord(acl.host);
  }
  return text;
}

std::string SentenceOfAcl(const Acl& acl) {
  return fmt::format("{} {} {} on {} from {}", AclWord(acl.permission), acl.principal,
                     AclWord(acl.operation), ResourceWord(acl),
                     acl.host == "*" ? "any host" : acl.host);
}

Table AclTable(const std::vector<Acl>& acls) {
  Table table({"principal", "permission", "operation", "type", "name", "pattern", "host"});
  for (const Acl& acl : acls) {
    const Colour colour = acl.permission == AclPermission::kDeny ? Colour::kBad : Colour::kNone;
    table.Add({acl.principal, Cell(AclWord(acl.permission), colour), AclWord(acl.operation),
               AclWord(acl.resource_type), acl.resource_name, AclWord(acl.pattern_type), acl.host});
  }
  return table;
}

}  // namespace garam::cli
