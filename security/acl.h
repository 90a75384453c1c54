// Kafka's access control lists. The numbers of all enumerators are those of Kafka's protocol.
//
// Threads: any. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace garam {

enum class AclResourceType : int8_t {
  kUnknown = 0,
  kAny = 1,
  kTopic = 2,
  kGroup = 3,
  kCluster = 4,
  kTransactionalId = 5,
  kDelegationToken = 6,
  kUser = 7,
};

enum class AclPatternType : int8_t {
  kUnknown = 0,
  kAny = 1,
  kMatch = 2,
  kLiteral = 3,
  kPrefixed = 4
};

enum class AclOperation : int8_t {
  kUnknown = 0,
  kAny = 1,
  kAll = 2,
  kRead = 3,
  kWrite = 4,
  kCreate = 5,
  kDelete = 6,
  kAlter = 7,
  kDescribe = 8,
  kClusterAction = 9,
  kDescribeConfigs = 10,
  kAlterConfigs = 11,
  kIdempotentWrite = 12,
  kCreateTokens = 13,
  kDescribeTokens = 14,
  kTwoPhaseCommit = 15,
};

enum class AclPermission : int8_t { kUnknown = 0, kAny = 1, kDeny = 2, kAllow = 3 };

inline constexpr std::string_view kAclClusterName = "kafka-cluster";
inline constexpr std::string_view kAclUserPrefix = "User:";
// As a literal resource name, as a user and as a host, it covers all of them.
inline constexpr std::string_view kAclWildcard = "*";
inline constexpr std::string_view kAnonymousUser = "ANONYMOUS";

struct Acl {
  AclResourceType resource_type = AclResourceType::kUnknown;
  AclPatternType pattern_type = AclPatternType::kLiteral;
  std::string resource_name{};
  std::string principal{};  // With its type: "User:alice".
  std::string host = "*";
  AclOperation operation = AclOperation::kUnknown;
  AclPermission permission = AclPermission::kAllow;
  friend auto operator<=>(const Acl&, const Acl&) = default;
};

// An unset text matches any text.
struct AclFilter {
  AclResourceType resource_type = AclResourceType::kAny;
  AclPatternType pattern_type = AclPatternType::kAny;
  std::optional<std::string> resource_name{};
  std::optional<std::string> principal{};
  std::optional<std::string> host{};
  AclOperation operation = AclOperation::kAny;
  AclPermission permission = AclPermission::kAny;
  friend bool operator==(const AclFilter&, const AclFilter&) = default;
};

// An operation that a user attempts. The views refer to the caller's strings.
struct Access {
  std::string_view user{};  // Without the type "User:".
  std::string_view host{};  // The client's address, without a slash.
  AclOperation operation = AclOperation::kUnknown;
  AclResourceType resource_type = AclResourceType::kUnknown;
  std::string_view resource_name{};
};

bool Matches(const AclFilter& filter, const Acl& acl);

// The names of Kafka's Java enumerators, such as "TRANSACTIONAL_ID" and "DESCRIBE_CONFIGS".
std::string_view NameOf(AclResourceType type);
std::string_view NameOf(AclPatternType type);
std::string_view NameOf(AclOperation operation);
std::string_view NameOf(AclPermission permission);

// These ignore case, '_' and '-', and return kUnknown for other names.
AclResourceType AclResourceTypeNamed(std::string_view name);
AclPatternType AclPatternTypeNamed(std::string_view name);
AclOperation AclOperationNamed(std::string_view name);

// The options of kafka-acls that allow `access`, escaped and quoted for a shell:
// --add --allow-principal User:alice --operation Read --topic orders
std::string AllowingOptions(const Access& access);

}  // namespace garam
