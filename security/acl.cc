#include "security/acl.h"

#include <algorithm>
#include <array>
#include <cstddef>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "common/escape.h"

namespace garam {
namespace {

// In each table, the index of a name is the number of its enumerator.
constexpr std::array<std::string_view, 8> kAclResourceTypeNames = {
    "UNKNOWN", "ANY", "TOPIC", "GROUP", "CLUSTER", "TRANSACTIONAL_ID", "DELEGATION_TOKEN", "USER"};
constexpr std::array<std::string_view, 5> kAclPatternTypeNames = {"UNKNOWN", "ANY", "MATCH",
                                                                  "LITERAL", "PREFIXED"};
constexpr std::array<std::string_view, 16> kAclOperationNames = {"UNKNOWN",
                                                                 "ANY",
                                                                 "ALL",
                                                                 "READ",
                                                                 "WRITE",
                                                                 "CREATE",
                                                                 "DELETE",
                                                                 "ALTER",
                                                                 "DESCRIBE",
                                                                 "CLUSTER_ACTION",
                                                                 "DESCRIBE_CONFIGS",
                                                                 "ALTER_CONFIGS",
                                                                 "IDEMPOTENT_WRITE",
                                                                 "CREATE_TOKENS",
                                                                 "DESCRIBE_TOKENS",
                                                                 "TWO_PHASE_COMMIT"};
constexpr std::array<std::string_view, 4> kAclPermissionNames = {"UNKNOWN", "ANY", "DENY", "ALLOW"};

// A value from a request may be outside the table.
template <class Enum, size_t kSize>
std::string_view AclEnumName(const std::array<std::string_view, kSize>& names, Enum value) {
  const size_t index = static_cast<uint8_t>(value);
  return names[index < kSize ? index : 0];
}

std::string FoldedAclName(std::string_view name) {
  std::string folded;
  for (const char c : name) {
    if (c != '_' && c != '-') folded += absl::ascii_toupper(static_cast<unsigned char>(c));
  }
  return folded;
}

template <class Enum, size_t kSize>
Enum AclEnumNamed(const std::array<std::string_view, kSize>& names, std::string_view name) {
  const std::string wanted = FoldedAclName(name);
  for (size_t i = 0; i < kSize; ++i) {
    if (FoldedAclName(names[i]) == wanted) return static_cast<Enum>(i);
  }
  return Enum::kUnknown;
}

bool MatchesAclPattern(const AclFilter& filter, const Acl& acl) {
  if (filter.pattern_type != AclPatternType::kMatch) {
    return (filter.pattern_type == AclPatternType::kAny ||
            filter.pattern_type == acl.pattern_type) &&
           (!filter.resource_name || *filter.resource_name == acl.resource_name);
  }
  if (!filter.resource_name) return true;
  if (acl.pattern_type == AclPatternType::kPrefixed) {
    return filter.resource_name->starts_with(acl.resource_name);
  }
  return acl.resource_name == *filter.resource_name || acl.resource_name == kAclWildcard;
}

// "DescribeConfigs", as kafka-acls lists it.
std::string OperationOptionValue(AclOperation operation) {
  std::string value;
  bool begins_word = true;
  for (const char c : NameOf(operation)) {
    if (c != '_') value += begins_word ? c : absl::ascii_tolower(static_cast<unsigned char>(c));
    begins_word = c == '_';
  }
  return value;
}

std::string AclResourceOption(AclResourceType type, std::string_view name) {
  switch (type) {
    case AclResourceType::kTopic:
      return absl::StrCat(" --topic ", ShellWord(name));
    case AclResourceType::kGroup:
      return absl::StrCat(" --group ", ShellWord(name));
    case AclResourceType::kCluster:
      return " --cluster";
    case AclResourceType::kTransactionalId:
      return absl::StrCat(" --transactional-id ", ShellWord(name));
    case AclResourceType::kDelegationToken:
      return absl::StrCat(" --delegation-token ", ShellWord(name));
    case AclResourceType::kUser:
      return absl::StrCat(" --user-principal ", ShellWord(name));
    case AclResourceType::kUnknown:
    case AclResourceType::kAny:
      break;
  }
  return "";
}

}  // namespace

bool Matches(const AclFilter& filter, const Acl& acl) {
  return (filter.resource_type == AclResourceType::kAny ||
          filter.resource_type == acl.resource_type) &&
         (filter.operation == AclOperation::kAny || filter.operation == acl.operation) &&
         (filter.permission == AclPermission::kAny || filter.permission == acl.permission) &&
         (!filter.principal || *filter.principal == acl.principal) &&
         (!filter.host || *filter.host == acl.host) && MatchesAclPattern(filter, acl);
}

std::string_view NameOf(AclResourceType type) { return AclEnumName(kAclResourceTypeNames, type); }
std::string_view NameOf(AclPatternType type) { return AclEnumName(kAclPatternTypeNames, type); }
std::string_view NameOf(AclOperation operation) {
  return AclEnumName(kAclOperationNames, operation);
}
std::string_view NameOf(AclPermission permission) {
  return AclEnumName(kAclPermissionNames, permission);
}

AclResourceType AclResourceTypeNamed(std::string_view name) {
  return AclEnumNamed<AclResourceType>(kAclResourceTypeNames, name);
}
AclPatternType AclPatternTypeNamed(std::string_view name) {
  return AclEnumNamed<AclPatternType>(kAclPatternTypeNames, name);
}
AclOperation AclOperationNamed(std::string_view name) {
  return AclEnumNamed<AclOperation>(kAclOperationNames, name);
}

std::string AllowingOptions(const Access& access) {
  const std::string principal = std::string(kAclUserPrefix) + std::string(access.user);
  return absl::StrCat("--add --allow-principal ", ShellWord(principal), " --operation ",
                      OperationOptionValue(access.operation),
                      AclResourceOption(access.resource_type, access.resource_name));
}

}  // namespace garam
