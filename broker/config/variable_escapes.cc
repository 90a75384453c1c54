#include "broker/config/variable_escapes.h"

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/text/properties.h"
#include "security/sasl/jaas.h"
#include "security/tls/principal_mapping.h"

namespace garam {
namespace {

// The endings of the keys in whose values any character is valid.
constexpr std::string_view kFreeTextKeys[] = {
    ".assignment.tags", ".claim.name", ".expected.audience", ".expected.issuer",    ".location",
    ".password",        ".secret",     "broker.rack",        "garam.initial.users", "log.dir",
    "log.dirs",
};

// A backslash inside a principal belongs to its distinguished name.
std::string JoinPrincipalLines(const std::string& list) {
  std::vector<std::string> items = absl::StrSplit(list, ';');
  for (std::string& item : items) {
    const absl::string_view text = absl::StripLeadingAsciiWhitespace(item);
    if (absl::StartsWith(text, "\\"))
      item = std::string(absl::StripLeadingAsciiWhitespace(text.substr(1)));
  }
  return absl::StrJoin(items, ";");
}

bool WorksLiterally(std::string_view key, const std::string& written) {
  if (key.ends_with("sasl.jaas.config")) return sasl::ParseJaasModule(written).ok();
  if (key.ends_with(".mapping.rules")) return tls::PrincipalMapping::Parse(written).ok();
  return std::ranges::any_of(kFreeTextKeys,
                             [key](std::string_view end) { return key.ends_with(end); });
}

}  // namespace

VariableValue ValueOfVariable(std::string_view key, const std::string& written) {
  if (!absl::StrContains(written, '\\')) return {written};
  if (key == "super.users" || key == "garam.peer.principals") {
    const std::string joined = JoinPrincipalLines(written);
    return {joined, absl::StrContains(joined, '\\')};
  }
  if (WorksLiterally(key, written)) return {written, !key.starts_with("garam.")};
  return {UnescapePropertyValue(written).value_or(written)};
}

}  // namespace garam
