// Any text as ssl.principal.mapping.rules, and any subject. The input is the subject, a line end,
// and the rules.
#include <algorithm>
#include <cstdint>
#include <string>

#include "common/status.h"
#include "security/tls/principal_mapping.h"
#include "tests/fuzz/require.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using garam::fuzz::Require;
  using garam::tls::PrincipalMapping;
  const std::string input(reinterpret_cast<const char*>(data), size);
  const size_t end = std::min(input.find('\n'), input.size());
  const std::string subject = input.substr(0, end);
  const std::string rules = input.substr(end);
  const absl::StatusOr<PrincipalMapping> mapping = PrincipalMapping::Parse(rules);
  if (!mapping.ok()) {
    Require(garam::ErrcOf(mapping.status()) == garam::Errc::kInvalidConfig,
            "an error of another kind");
    return 0;
  }
  const std::optional<std::string> name = mapping->Map(subject);
  const auto extended = PrincipalMapping::Parse(rules + ",DEFAULT");
  Require(extended.ok(), "valid rules cannot be extended");
  Require(!name || extended->Map(subject) == name, "a later rule has changed the name");
  return 0;
}
