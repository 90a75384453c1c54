// Turns the options of kafka-acls into resource patterns and ACLs.
//
// Threads: any. Pure.
// Errors:  those of Kafka's command; some are usage errors (cli/shared/command.h).
#pragma once

#include <compare>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "cli/shared/options.h"
#include "security/acl.h"

namespace garam::cli {

struct AclPattern {
  AclResourceType resource_type = AclResourceType::kUnknown;
  std::string name{};
  AclPatternType pattern_type = AclPatternType::kLiteral;
  friend auto operator<=>(const AclPattern&, const AclPattern&) = default;
};

using AclsByPattern = std::map<AclPattern, std::set<Acl>>;

absl::StatusOr<std::set<AclPattern>> SelectedPatterns(const Options& options);
absl::StatusOr<std::set<std::string>> SelectedPrincipals(const Options& options,
                                                         std::string_view option);

// The ACLs of --add or --remove. With --remove, an empty set stands for all ACLs of its pattern.
absl::StatusOr<AclsByPattern> SelectedAcls(const Options& options);

}  // namespace garam::cli
