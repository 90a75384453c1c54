#include "coordinator/metadata/image/acl_set.h"

#include <algorithm>
#include <array>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "common/status.h"
#include "common/text/text_file.h"

namespace garam {
namespace {

using AclCursor = PersistentTrie<Acl>::Cursor;

// Ends each text in a key. UTF-8 has no such byte, so the text of an ACL does not contain it.
constexpr char kEndOfText = '\xFF';

constexpr std::array kStoredResourceTypes = {
    AclResourceType::kTopic,           AclResourceType::kGroup,           AclResourceType::kCluster,
    AclResourceType::kTransactionalId, AclResourceType::kDelegationToken, AclResourceType::kUser};

template <class Enum>
constexpr char KeyByte(Enum value) {
  return static_cast<char>(value);
}

std::string ResourceKeyOf(const Acl& acl) {
  return KeyByte(acl.resource_type) + acl.resource_name + kEndOfText + KeyByte(acl.pattern_type) +
         acl.principal + kEndOfText + acl.host + kEndOfText + KeyByte(acl.permission) +
         KeyByte(acl.operation);
}

std::string PrincipalKeyOf(const Acl& acl) {
  return acl.principal + kEndOfText + acl.host + kEndOfText + KeyByte(acl.permission) +
         KeyByte(acl.operation) + KeyByte(acl.resource_type) + acl.resource_name + kEndOfText +
         KeyByte(acl.pattern_type);
}

// A client's text may contain kEndOfText, and must not be read as more than one field of a key.
AclCursor AfterText(AclCursor cursor, std::string_view text) {
  if (!cursor || text.contains(kEndOfText)) return {};
  return cursor.After(text).After(kEndOfText);
}

// The cursors behind the principal and the host, for the four pairs that apply to the client.
std::array<AclCursor, 4> AfterClient(AclCursor cursor, const Access& access) {
  const AclCursor users = cursor.After(kAclUserPrefix);
  const AclCursor named = AfterText(users, access.user);
  const AclCursor any = AfterText(users, kAclWildcard);
  return {AfterText(named, access.host), AfterText(named, kAclWildcard),
          AfterText(any, access.host), AfterText(any, kAclWildcard)};
}

// Visits each pattern that covers the resource once, with the cursor in front of the principal.
template <class Visit>
void ForEachCoveringPattern(AclCursor names, std::string_view name, Visit visit) {
  const auto offer = [&visit](AclCursor behind_name, AclPatternType type) {
    if (const AclCursor pattern = behind_name.After(KeyByte(type))) visit(pattern);
  };
  offer(AfterText(names, name), AclPatternType::kLiteral);
  AclCursor prefix = names;
  for (size_t i = 0; prefix && i < name.size() && name[i] != kEndOfText; ++i) {
    prefix = prefix.After(name[i]);
    offer(prefix.After(kEndOfText), AclPatternType::kPrefixed);
  }
  if (name != kAclWildcard) offer(AfterText(names, kAclWildcard), AclPatternType::kLiteral);
}

// `operations` is in front of the operation in a resource key.
const Acl* FindForOperation(AclCursor operations, AclOperation operation) {
  const Acl* const acl = operations.After(KeyByte(operation)).value();
  return acl != nullptr ? acl : operations.After(KeyByte(AclOperation::kAll)).value();
}

const Acl* FindAllowing(AclCursor operations, AclOperation operation) {
  if (const Acl* const acl = FindForOperation(operations, operation)) return acl;
  if (operation == AclOperation::kDescribeConfigs) {
    return operations.After(KeyByte(AclOperation::kAlterConfigs)).value();
  }
  if (operation != AclOperation::kDescribe) return nullptr;
  for (const AclOperation implying :
       {AclOperation::kRead, AclOperation::kWrite, AclOperation::kDelete, AclOperation::kAlter}) {
    if (const Acl* const acl = operations.After(KeyByte(implying)).value()) return acl;
  }
  return nullptr;
}

// Positions in the resource names of principal keys: for each pair of AfterClient, one for the
// operation and one for All.
using NameCursors = std::array<AclCursor, 8>;

NameCursors NamesWith(const std::array<AclCursor, 4>& clients, AclPermission permission,
                      const Access& access) {
  NameCursors names;
  size_t next = 0;
  for (const AclCursor& client : clients) {
    for (const AclOperation operation : {access.operation, AclOperation::kAll}) {
      names[next++] = client.After(KeyByte(permission))
                          .After(KeyByte(operation))
                          .After(KeyByte(access.resource_type));
    }
  }
  return names;
}

NameCursors EachAfter(NameCursors names, char byte) {
  for (AclCursor& name : names) name = name.After(byte);
  return names;
}

bool EndsAs(const AclCursor& name, AclPatternType type) {
  return name.After(kEndOfText).After(KeyByte(type)).value() != nullptr;
}

bool AnyEndsAs(const NameCursors& names, AclPatternType type) {
  return std::ranges::any_of(names, [type](const AclCursor& name) { return EndsAs(name, type); });
}

// Whether a pattern at or below `allowed` escapes the Deny ACLs. Each branch that fails ends at a
// Deny ACL of its own, so the work does not depend on the number of Allow ACLs.
bool HasUndeniedPattern(const AclCursor& allowed, const NameCursors& denied) {
  if (AnyEndsAs(denied, AclPatternType::kPrefixed)) return false;
  if (EndsAs(allowed, AclPatternType::kPrefixed)) return true;
  if (EndsAs(allowed, AclPatternType::kLiteral) && !AnyEndsAs(denied, AclPatternType::kLiteral)) {
    return true;
  }
  for (const char byte : allowed.next_bytes()) {
    if (byte == kEndOfText) continue;
    if (HasUndeniedPattern(allowed.After(byte), EachAfter(denied, byte))) return true;
  }
  return false;
}

absl::Status CheckAclText(const char* field, const std::string& text) {
  if (text.size() > kAclTextBytesMax) {
    return InvalidRequest(
        absl::StrCat("The ", field, " of an ACL must have at most ", kAclTextBytesMax, " bytes."));
  }
  if (CheckUtf8(text).ok()) return absl::OkStatus();
  return InvalidRequest(absl::StrCat("The ", field, " of an ACL must be valid UTF-8."));
}

template <class Enum>
absl::Status CheckAclEnum(const char* field, Enum value, Enum first, Enum last) {
  if (first <= value && value <= last) return absl::OkStatus();
  return InvalidRequest(absl::StrCat("Invalid ", field, " ", std::string(NameOf(value))));
}

}  // namespace

absl::Status CheckAcl(const Acl& acl) {
  if (acl.resource_type == AclResourceType::kCluster && acl.resource_name != kAclClusterName) {
    return InvalidRequest("The only valid name for the CLUSTER resource is kafka-cluster");
  }
  if (acl.resource_name.empty()) return InvalidRequest("Invalid empty resource name");
  RETURN_IF_ERROR(CheckAclEnum("resourceType", acl.resource_type, kStoredResourceTypes.front(),
                               kStoredResourceTypes.back()));
  RETURN_IF_ERROR(CheckAclEnum("patternType", acl.pattern_type, AclPatternType::kLiteral,
                               AclPatternType::kPrefixed));
  RETURN_IF_ERROR(
      CheckAclEnum("operation", acl.operation, AclOperation::kAll, AclOperation::kTwoPhaseCommit));
  RETURN_IF_ERROR(
      CheckAclEnum("permissionType", acl.permission, AclPermission::kDeny, AclPermission::kAllow));
  RETURN_IF_ERROR(CheckAclText("resource name", acl.resource_name));
  RETURN_IF_ERROR(CheckAclText("principal", acl.principal));
  RETURN_IF_ERROR(CheckAclText("host", acl.host));
  if (acl.principal.contains(':')) return absl::OkStatus();
  return InvalidRequest(absl::StrCat(
      "Could not parse principal from `", acl.principal,
      "` (no colon is present separating the principal type from the principal name)"));
}

size_t TextBytesOf(const Acl& acl) {
  return acl.resource_name.size() + acl.principal.size() + acl.host.size();
}

bool AclSet::Contains(const Acl& acl) const {
  return by_resource_.Find(ResourceKeyOf(acl)) != nullptr;
}

bool AclSet::Add(const Acl& acl) {
  const std::string key = ResourceKeyOf(acl);
  if (by_resource_.Find(key) != nullptr) return false;
  const auto shared = std::make_shared<const Acl>(acl);
  by_resource_ = by_resource_.Set(key, shared);
  by_principal_ = by_principal_.Set(PrincipalKeyOf(acl), shared);
  ++size_;
  text_bytes_ += TextBytesOf(acl);
  return true;
}

bool AclSet::Remove(const Acl& acl) {
  const std::string key = ResourceKeyOf(acl);
  if (by_resource_.Find(key) == nullptr) return false;
  --size_;
  text_bytes_ -= TextBytesOf(acl);
  by_principal_ = by_principal_.Erase(PrincipalKeyOf(acl));
  by_resource_ = by_resource_.Erase(key);
  return true;
}

AclSet::Ruling AclSet::RuleOn(const Access& access) const {
  const Acl* denying = nullptr;
  const Acl* allowing = nullptr;
  bool covered = false;
  const auto consider = [&](AclCursor pattern) {
    covered = true;
    for (const AclCursor& client : AfterClient(pattern, access)) {
      if (!client || denying != nullptr) continue;
      denying = FindForOperation(client.After(KeyByte(AclPermission::kDeny)), access.operation);
      if (allowing != nullptr) continue;
      allowing = FindAllowing(client.After(KeyByte(AclPermission::kAllow)), access.operation);
    }
  };
  ForEachCoveringPattern(by_resource_.root().After(KeyByte(access.resource_type)),
                         access.resource_name, consider);
  return {.acl = denying != nullptr ? denying : allowing, .covered = covered};
}

bool AclSet::AllowsAnyResource(const Access& access) const {
  const std::array<AclCursor, 4> clients = AfterClient(by_principal_.root(), access);
  const NameCursors denied = NamesWith(clients, AclPermission::kDeny, access);
  const NameCursors allowed = NamesWith(clients, AclPermission::kAllow, access);
  if (AnyEndsAs(EachAfter(denied, kAclWildcard.front()), AclPatternType::kLiteral)) return false;
  if (AnyEndsAs(EachAfter(allowed, kAclWildcard.front()), AclPatternType::kLiteral)) return true;
  return std::ranges::any_of(
      allowed, [&denied](const AclCursor& names) { return HasUndeniedPattern(names, denied); });
}

bool AclSet::ForEachCandidate(const AclFilter& filter,
                              absl::FunctionRef<bool(const Acl&)> visit) const {
  if (!filter.resource_name && filter.principal) {
    return AfterText(by_principal_.root(), *filter.principal).ForEach(visit);
  }
  bool complete = true;
  const auto visit_pattern = [&](AclCursor pattern) {
    if (filter.principal) pattern = AfterText(pattern, *filter.principal);
    complete = complete && pattern.ForEach(visit);
  };
  for (const AclResourceType type : kStoredResourceTypes) {
    if (filter.resource_type != AclResourceType::kAny && filter.resource_type != type) continue;
    const AclCursor names = by_resource_.root().After(KeyByte(type));
    if (!filter.resource_name) {
      complete = complete && names.ForEach(visit);
    } else if (filter.pattern_type == AclPatternType::kMatch) {
      ForEachCoveringPattern(names, *filter.resource_name, visit_pattern);
    } else {
      const AclCursor behind_name = AfterText(names, *filter.resource_name);
      visit_pattern(behind_name.After(KeyByte(AclPatternType::kLiteral)));
      visit_pattern(behind_name.After(KeyByte(AclPatternType::kPrefixed)));
    }
  }
  return complete;
}

}  // namespace garam
