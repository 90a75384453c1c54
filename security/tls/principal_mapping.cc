#include "security/tls/principal_mapping.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include <algorithm>
#include <array>

#include "absl/strings/ascii.h"
#include "security/tls/openssl.h"

namespace garam::tls {
namespace {

// These bound the time for which a subject can occupy an event loop.
constexpr size_t kSubjectBytesMax = 4096;
constexpr size_t kUserNameBytesMax = 4 * kSubjectBytesMax;
constexpr uint32_t kMatchStepsMax = 100'000;
constexpr uint32_t kMatchHeapKibMax = 1024;

using Pattern = Owned<pcre2_code, pcre2_code_free>;
using MatchLimits = Owned<pcre2_match_context, pcre2_match_context_free>;

absl::StatusOr<Pattern> CompileRulePattern(std::string_view text) {
  const Owned<pcre2_compile_context, pcre2_compile_context_free> context(
      pcre2_compile_context_create(nullptr));
  pcre2_set_newline(context.get(), PCRE2_NEWLINE_ANY);  // Java's dot matches no line terminator.
  int error = 0;
  PCRE2_SIZE offset = 0;
  Pattern pattern(pcre2_compile(BytesOf(text), text.size(), PCRE2_UTF | PCRE2_NEVER_BACKSLASH_C,
                                &error, &offset, context.get()));
  if (pattern != nullptr) return pattern;
  std::array<unsigned char, 256> reason{};
  pcre2_get_error_message(error, reason.data(), reason.size());
  return ConfigError("its pattern is invalid: {}", reinterpret_cast<const char*>(reason.data()));
}

MatchLimits MakeMatchLimits() {
  MatchLimits limits(pcre2_match_context_create(nullptr));
  pcre2_set_match_limit(limits.get(), kMatchStepsMax);
  pcre2_set_heap_limit(limits.get(), kMatchHeapKibMax);
  return limits;
}

std::optional<std::string> Substitute(const Pattern& pattern, std::string_view subject,
                                      std::string_view replacement, uint32_t options) {
  std::array<unsigned char, kUserNameBytesMax> result;
  PCRE2_SIZE size = result.size();
  if (pcre2_substitute(pattern.get(), BytesOf(subject), subject.size(), 0, options, nullptr,
                       MakeMatchLimits().get(), BytesOf(replacement), replacement.size(),
                       result.data(), &size) < 0) {
    return std::nullopt;
  }
  return std::string(reinterpret_cast<const char*>(result.data()), size);
}

// Removes the reference after a '$' from `rest`, and returns it in PCRE2's syntax.
absl::StatusOr<std::string> TakeGroupReference(std::string_view& rest, const Pattern& pattern) {
  if (const size_t end = rest.find('}'); rest.starts_with('{') && end != rest.npos) {
    const std::string name(rest.substr(1, end - 1));
    rest.remove_prefix(end + 1);
    const int group = pcre2_substring_number_from_name(pattern.get(), BytesOf(name));
    if (group < 0) return ConfigError("its pattern has no group {}", Quoted(name));
    return fmt::format("${{{}}}", group);
  }
  if (rest.empty() || !absl::ascii_isdigit(rest.front())) {
    return ConfigError("a $ in its replacement needs a group number, or a backslash before it");
  }
  uint32_t groups = 0;
  pcre2_pattern_info(pattern.get(), PCRE2_INFO_CAPTURECOUNT, &groups);
  // Java takes as many digits as form the number of a group. Kafka keeps any other '$' as text.
  std::optional<uint32_t> group;
  while (!rest.empty() && absl::ascii_isdigit(rest.front())) {
    const uint32_t longer = group.value_or(0) * 10 + static_cast<uint32_t>(rest.front() - '0');
    if (longer > groups) break;
    group = longer;
    rest.remove_prefix(1);
  }
  return group ? fmt::format("${{{}}}", *group) : "$$";
}

// Translates the replacement from Java's syntax into PCRE2's.
absl::StatusOr<std::string> TranslateReplacement(std::string_view rest, const Pattern& pattern) {
  std::string translated;
  while (!rest.empty()) {
    char next = rest.front();
    rest.remove_prefix(1);
    if (next == '$') {
      ASSIGN_OR_RETURN(const std::string reference, TakeGroupReference(rest, pattern));
      translated += reference;
      continue;
    }
    if (next == '\\' && !rest.empty()) {
      next = rest.front();
      rest.remove_prefix(1);
    }
    translated.append(next == '$' ? 2 : 1, next);
  }
  return translated;
}

// Removes `rest` through the next slash that is not escaped, and returns the part before it.
std::optional<std::string_view> TakeRuleField(std::string_view& rest) {
  for (size_t at = 0; at < rest.size(); at += rest[at] == '\\' ? 2 : 1) {
    if (rest[at] != '/') continue;
    const std::string_view field = rest.substr(0, at);
    rest.remove_prefix(at + 1);
    return field;
  }
  return std::nullopt;
}

bool TakeWord(std::string_view& rest, std::string_view word) {
  if (!rest.starts_with(word)) return false;
  rest.remove_prefix(word.size());
  return true;
}

void SkipAnyOf(std::string_view& rest, std::string_view characters) {
  rest.remove_prefix(std::min(rest.find_first_not_of(characters), rest.size()));
}

absl::Status MalformedRule() {
  return ConfigError(
      "write DEFAULT or RULE:pattern/replacement/, with an optional L or U after it");
}

}  // namespace

class PrincipalMapping::Rule {
 public:
  // Removes one rule from `rest`. Returns null for DEFAULT.
  static absl::StatusOr<std::shared_ptr<const Rule>> Take(std::string_view& rest) {
    if (TakeWord(rest, "DEFAULT")) return std::shared_ptr<const Rule>();
    if (!TakeWord(rest, "RULE:")) return MalformedRule();
    const std::optional<std::string_view> pattern = TakeRuleField(rest);
    const std::optional<std::string_view> replacement = TakeRuleField(rest);
    if (!pattern || !replacement) return MalformedRule();
    auto rule = std::make_shared<Rule>();
    ASSIGN_OR_RETURN(rule->pattern_, CompileRulePattern(*pattern));
    ASSIGN_OR_RETURN(rule->replacement_, TranslateReplacement(*replacement, rule->pattern_));
    if (rest.starts_with('L') || rest.starts_with('U')) {
      // PCRE2 changes the case of all of Unicode, as Java does.
      rule->case_change_ = fmt::format("\\{}$0", rest.front());
      ASSIGN_OR_RETURN(rule->everything_, CompileRulePattern("(?s).+"));
      rest.remove_prefix(1);
    }
    return std::shared_ptr<const Rule>(std::move(rule));
  }

  // Returns nothing if the match exceeds a limit.
  std::optional<bool> Matches(std::string_view subject) const {
    if (subject.size() > kSubjectBytesMax) return std::nullopt;
    const Owned<pcre2_match_data, pcre2_match_data_free> match(pcre2_match_data_create(1, nullptr));
    const int result =
        pcre2_match(pattern_.get(), BytesOf(subject), subject.size(), 0,
                    PCRE2_ANCHORED | PCRE2_ENDANCHORED, match.get(), MakeMatchLimits().get());
    if (result < 0 && result != PCRE2_ERROR_NOMATCH) return std::nullopt;
    return result >= 0;
  }

  // Kafka replaces every occurrence of the pattern, and the same name must result here.
  std::optional<std::string> Apply(std::string_view subject) const {
    std::optional<std::string> name = Substitute(
        pattern_, subject, replacement_, PCRE2_SUBSTITUTE_GLOBAL | PCRE2_SUBSTITUTE_UNSET_EMPTY);
    if (!name || everything_ == nullptr) return name;
    return Substitute(everything_, *name, case_change_, PCRE2_SUBSTITUTE_EXTENDED);
  }

 private:
  Pattern pattern_;
  std::string replacement_;
  Pattern everything_;  // Null without L or U.
  std::string case_change_;
};

absl::StatusOr<PrincipalMapping> PrincipalMapping::Parse(std::string_view rules) {
  constexpr std::string_view kSpaces = " \t\r\n";
  constexpr std::string_view kSeparators = ", \t\r\n";
  PrincipalMapping mapping;
  std::string_view rest = rules;
  SkipAnyOf(rest, kSpaces);
  if (rest.empty()) return mapping;
  mapping.text_ = rules;
  mapping.rules_.clear();
  SkipAnyOf(rest, kSeparators);
  do {
    const std::string_view from = rest;
    absl::StatusOr<std::shared_ptr<const Rule>> rule = Rule::Take(rest);
    SkipAnyOf(rest, kSpaces);
    if (rule.ok() && !rest.empty() && rest.front() != ',') rule = MalformedRule();
    if (!rule.ok()) {
      const std::string_view text = from.substr(0, from.find(',', from.size() - rest.size()));
      return ConfigError("ssl.principal.mapping.rules has the invalid rule {}: {}", Quoted(text),
                         std::string(rule.status().message()));
    }
    mapping.rules_.push_back(*std::move(rule));
    SkipAnyOf(rest, kSeparators);
  } while (!rest.empty());
  return mapping;
}

std::optional<std::string> PrincipalMapping::Map(std::string_view subject) const {
  if (subject.empty()) subject = "";  // PCRE2 rejects a null pointer.
  for (const std::shared_ptr<const Rule>& rule : rules_) {
    if (rule == nullptr) return std::string(subject);
    const std::optional<bool> matches = rule->Matches(subject);
    if (!matches) return std::nullopt;
    if (*matches) return rule->Apply(subject);
  }
  return std::nullopt;
}

}  // namespace garam::tls
