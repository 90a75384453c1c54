// ssl.principal.mapping.rules: turns the subject of a certificate into a user name.
//
// Threads: any. Pure.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace garam::tls {

// Copyable. A default-constructed mapping has only the rule DEFAULT.
class PrincipalMapping {
 public:
  // kInvalidConfig with the rule that cannot be parsed.
  static absl::StatusOr<PrincipalMapping> Parse(std::string_view rules);

  // Returns nothing if no rule matches. The work is bounded: a rule that exceeds the bound also
  // yields nothing, so that a crafted subject cannot skip to a later rule.
  std::optional<std::string> Map(std::string_view subject) const;

  friend bool operator==(const PrincipalMapping& a, const PrincipalMapping& b) {
    return a.text_ == b.text_;
  }

 private:
  class Rule;

  std::string text_ = "DEFAULT";
  std::vector<std::shared_ptr<const Rule>> rules_{nullptr};  // Null stands for DEFAULT.
};

}  // namespace garam::tls
