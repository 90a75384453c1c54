#include "client/backup/acl_plan.h"

#include <algorithm>
#include <string_view>
#include <tuple>
#include <utility>

#include "client/backup/plan.h"

namespace garam::backup {
namespace {

constexpr std::string_view kEveryResource = "*";

using AclPattern = std::tuple<AclResourceType, AclPatternType, std::string_view>;

AclPattern PatternOf(const Acl& acl) {
  return {acl.resource_type, acl.pattern_type, acl.resource_name};
}

// `acls` are sorted by pattern.
std::set<Acl> AclsCovering(const std::vector<Acl>& acls, AclResourceType type,
                           std::string_view name) {
  std::set<Acl> covering;
  const auto add = [&](AclPatternType pattern_type, std::string_view text) {
    const auto found =
        std::ranges::equal_range(acls, AclPattern(type, pattern_type, text), {}, PatternOf);
    covering.insert(found.begin(), found.end());
  };
  add(AclPatternType::kLiteral, name);
  add(AclPatternType::kLiteral, kEveryResource);
  for (size_t size = 1; size <= name.size(); ++size) {
    add(AclPatternType::kPrefixed, name.substr(0, size));
  }
  return covering;
}

Acl LiteralCopy(Acl acl, const std::string& name) {
  acl.pattern_type = AclPatternType::kLiteral;
  acl.resource_name = name;
  return acl;
}

std::set<Acl> PlanSelectedAcls(const std::vector<Acl>& source, const AclScope& scope) {
  std::set<Acl> planned;
  for (const auto& [from, to] : scope.topics) {
    for (const Acl& acl : AclsCovering(source, AclResourceType::kTopic, from)) {
      planned.insert(LiteralCopy(acl, to));
    }
  }
  for (const std::string& group : scope.groups) {
    if (group == kEveryResource) continue;  // An ACL with this name would cover all groups.
    for (const Acl& acl : AclsCovering(source, AclResourceType::kGroup, group)) {
      planned.insert(LiteralCopy(acl, group));
    }
  }
  return planned;
}

std::set<Acl> PlanAllAcls(const std::vector<Acl>& source, const AclScope& scope) {
  std::set<Acl> kept(source.begin(), source.end());
  std::set<Acl> copies;
  for (const auto& [from, to] : scope.topics) {
    if (from == to) continue;
    const std::set<Acl> covering_new = AclsCovering(source, AclResourceType::kTopic, to);
    for (const Acl& acl : AclsCovering(source, AclResourceType::kTopic, from)) {
      if (covering_new.contains(acl)) continue;
      if (acl.pattern_type == AclPatternType::kLiteral) kept.erase(acl);
      copies.insert(LiteralCopy(acl, to));
    }
  }
  kept.merge(copies);
  return kept;
}

}  // namespace

std::vector<Acl> PlanAcls(std::vector<Acl> source, const AclScope& scope) {
  std::ranges::sort(source, {}, PatternOf);
  std::set<Acl> planned =
      scope.is_selective ? PlanSelectedAcls(source, scope) : PlanAllAcls(source, scope);
  for (const auto& [topic, denials] : scope.removed_denials) {
    for (const Acl& acl : denials) planned.insert(LiteralCopy(acl, topic));
  }
  return std::vector<Acl>(planned.begin(), planned.end());
}

void ReplaceAcls(std::vector<Acl> acls, const std::set<size_t>& saved, Manifest& manifest) {
  const std::set<Acl> current(acls.begin(), acls.end());
  std::vector<Acl> removed = std::exchange(manifest.acls, std::move(acls));
  std::erase_if(removed, [&](const Acl& acl) {
    return acl.permission != AclPermission::kDeny || current.contains(acl);
  });
  std::ranges::sort(removed, {}, PatternOf);
  for (size_t i = 0; i < manifest.topics.size(); ++i) {
    Topic& topic = manifest.topics[i];
    std::set<Acl> denials;
    if (!saved.contains(i)) {
      denials = AclsCovering(removed, AclResourceType::kTopic, SourceNameOf(topic.name));
      denials.insert(topic.removed_denials.begin(), topic.removed_denials.end());
    }
    topic.removed_denials.assign(denials.begin(), denials.end());
  }
}

std::vector<client::User> MissingCredentials(const std::vector<client::User>& source,
                                             const std::vector<client::User>& destination) {
  std::set<std::pair<std::string, sasl::Mechanism>> present;
  for (const client::User& user : destination) {
    for (const auto& credential : user.iterations) present.emplace(user.name, credential.first);
  }
  std::vector<client::User> missing;
  for (client::User user : source) {
    std::erase_if(user.iterations, [&](const auto& credential) {
      return present.contains({user.name, credential.first});
    });
    if (!user.iterations.empty()) missing.push_back(std::move(user));
  }
  return missing;
}

}  // namespace garam::backup
