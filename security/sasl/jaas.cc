#include "security/sasl/jaas.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "common/status.h"
#include "common/text/text_file.h"
#include "security/sasl/text.h"

namespace garam::sasl {
namespace {

constexpr std::string_view kJaasSpace = " \t\n\r\f\v";

bool IsKafkaLoginModule(const JaasModule& module) {
  return module.Serves(Mechanism::kPlain) || module.Serves(Mechanism::kScramSha256) ||
         module.Serves(Mechanism::kOAuthBearer);
}

// Returns nothing if a property is not defined.
std::optional<std::string> ExpandProperties(std::string_view value, const TextMap& properties) {
  std::string expanded;
  while (true) {
    const size_t opening = value.find("${");
    const size_t closing = value.find('}', opening);
    if (closing == std::string_view::npos) return expanded.append(value);
    const std::string_view name = value.substr(opening + 2, closing - opening - 2);
    const auto found = properties.find(name);
    if (name != "/" && found == properties.end()) return std::nullopt;
    expanded.append(value.substr(0, opening)).append(name == "/" ? "/" : found->second);
    value.remove_prefix(closing + 1);
  }
}

class JaasParser {
 public:
  // Without `properties`, ${name} has no special meaning.
  JaasParser(std::string_view text, const TextMap* properties)
      : text_(text), rest_(text), properties_(properties) {}

  bool AtEnd() {
    SkipSpaceAndComments();
    return rest_.empty();
  }

  absl::StatusOr<JaasSection> Section() {
    JaasSection section;
    ASSIGN_OR_RETURN(section.name, Text("the name of a section, such as KafkaServer"));
    if (!Accept("{")) return Expected("'{' after the name of the section");
    while (!Accept("}")) {
      ASSIGN_OR_RETURN(JaasModule module, Module());
      section.modules.push_back(std::move(module));
    }
    Accept(";");
    return section;
  }

  absl::StatusOr<JaasModule> Module() {
    JaasModule module;
    ASSIGN_OR_RETURN(module.class_name, Text("the class of a login module"));
    constexpr std::string_view kFlags = "'required' after the class of the login module";
    ASSIGN_OR_RETURN(std::string flag, Text(kFlags));
    flag = LowerCase(flag);
    if (flag != "required" && flag != "requisite" && flag != "sufficient" && flag != "optional") {
      return Expected(kFlags);
    }
    while (!Accept(";")) RETURN_IF_ERROR(ReadOption(module));
    return module;
  }

  absl::Status Expected(std::string_view what) const {
    const std::string_view before = text_.substr(0, text_.size() - rest_.size());
    const size_t line_start = before.rfind('\n') + 1;  // 0 in the first line.
    return InvalidSetting(fmt::format("line {}, column {}: expected {}",
                                      std::ranges::count(before, '\n') + 1,
                                      before.size() - line_start + 1, what));
  }

 private:
  absl::Status ReadOption(JaasModule& module) {
    ASSIGN_OR_RETURN(std::string name, Text("an option, or ';' at the end of the login module"));
    if (!Accept("=")) return Expected("'=' after the name of an option");
    ASSIGN_OR_RETURN(std::optional<std::string> value, Text("the value of an option"));
    // Other modules may refer to properties that only a Java runtime defines.
    if (properties_ != nullptr && IsKafkaLoginModule(module)) {
      value = ExpandProperties(*value, *properties_);
      if (!value) return Expected("-Dname=value in KAFKA_OPTS for each ${name} in this value");
    }
    module.options.insert_or_assign(std::move(name), *std::move(value));
    return absl::OkStatus();
  }

  bool Accept(std::string_view symbol) {
    SkipSpaceAndComments();
    return SkipPrefix(rest_, symbol);
  }

  bool AtComment() const { return rest_.starts_with("//") || rest_.starts_with("/*"); }

  // Stops before a comment that has no end.
  void SkipSpaceAndComments() {
    while (true) {
      rest_.remove_prefix(std::min(rest_.find_first_not_of(kJaasSpace), rest_.size()));
      if (rest_.starts_with("//")) {
        rest_.remove_prefix(std::min(rest_.find('\n'), rest_.size()));
      } else if (rest_.starts_with("/*") && rest_.find("*/", 2) != std::string_view::npos) {
        rest_.remove_prefix(rest_.find("*/", 2) + 2);
      } else {
        return;
      }
    }
  }

  // In a file, only comments may have another encoding.
  absl::StatusOr<std::string> Text(std::string_view what) {
    ASSIGN_OR_RETURN(std::string text, WordOrQuotedText(what));
    const bool is_file = properties_ != nullptr;
    if (is_file && !CheckUtf8(text).ok()) return Expected("UTF-8 text: save the file as UTF-8");
    return text;
  }

  absl::StatusOr<std::string> WordOrQuotedText(std::string_view what) {
    SkipSpaceAndComments();
    if (AtComment()) return Expected("'*/' at the end of this comment");
    if (rest_.starts_with('"') || rest_.starts_with('\'')) return QuotedText();
    std::string word;
    while (!rest_.empty() && !AtComment() && !kJaasSpace.contains(rest_[0]) &&
           std::string_view("{};=\"'").find(rest_[0]) == std::string_view::npos) {
      word += Take();
    }
    if (word.empty()) return Expected(what);
    return word;
  }

  absl::StatusOr<std::string> QuotedText() {
    const char quote = Take();
    std::string text;
    while (!rest_.empty() && rest_[0] != '\n') {
      const char c = Take();
      if (c == quote) return text;
      if (c == '\\' && !rest_.empty()) {
        text += Escape();
      } else {
        text += c;
      }
    }
    return Expected("a closing quote");
  }

  // The escapes of java.io.StreamTokenizer.
  std::string Escape() {
    const auto is_octal = [](char c) { return c >= '0' && c <= '7'; };
    const char first = Take();
    if (!is_octal(first)) {
      const size_t index = std::string_view("abfnrtv").find(first);
      return {index == std::string_view::npos ? first : "\a\b\f\n\r\t\v"[index]};
    }
    int point = first - '0';
    for (int more = first <= '3' ? 2 : 1; more > 0 && !rest_.empty() && is_octal(rest_[0]);
         --more) {
      point = point * 8 + (Take() - '0');
    }
    if (point < 0x80) return {static_cast<char>(point)};
    return {static_cast<char>(0xC0 | (point >> 6)), static_cast<char>(0x80 | (point & 0x3F))};
  }

  char Take() {
    const char c = rest_.front();
    rest_.remove_prefix(1);
    return c;
  }

  const std::string_view text_;
  std::string_view rest_;
  const TextMap* const properties_;
};

}  // namespace

std::optional<std::string> JaasModule::Option(std::string_view name) const {
  const auto found = options.find(name);
  return found == options.end() ? std::nullopt : std::optional(found->second);
}

TextMap JaasModule::OptionsWithPrefix(std::string_view prefix) const {
  TextMap selected;
  for (const auto& [name, value] : options) {
    if (name.starts_with(prefix)) selected.emplace(name.substr(prefix.size()), value);
  }
  return selected;
}

bool JaasModule::Serves(Mechanism mechanism) const {
  return class_name.ends_with(LoginModuleOf(mechanism));  // Shaded clients add a prefix.
}

std::optional<JaasModule> JaasSection::ModuleFor(Mechanism mechanism) const {
  std::optional<JaasModule> first;
  for (const JaasModule& module : modules) {
    if (!module.Serves(mechanism)) continue;
    if (!first) first = module;
    for (const auto& option : module.options) {
      if (option.first.starts_with("user_")) first->options.insert(option);
    }
  }
  return first;
}

std::string_view LoginModuleOf(Mechanism mechanism) {
  if (IsScram(mechanism)) return "org.apache.kafka.common.security.scram.ScramLoginModule";
  return mechanism == Mechanism::kPlain
             ? "org.apache.kafka.common.security.plain.PlainLoginModule"
             : "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule";
}

absl::StatusOr<JaasModule> ParseJaasModule(std::string_view text) {
  JaasParser parser(text, nullptr);
  ASSIGN_OR_RETURN(JaasModule module, parser.Module());
  if (!parser.AtEnd()) return parser.Expected("only one login module");
  if (!IsKafkaLoginModule(module)) {
    return InvalidSetting(fmt::format("the login module {} is not supported: use {}, {} or {}",
                                      Excerpt(module.class_name), LoginModuleOf(Mechanism::kPlain),
                                      LoginModuleOf(Mechanism::kScramSha256),
                                      LoginModuleOf(Mechanism::kOAuthBearer)));
  }
  return module;
}

absl::StatusOr<std::vector<JaasSection>> ParseJaasFile(std::string_view text,
                                                       const TextMap& properties) {
  JaasParser parser(text, &properties);
  std::vector<JaasSection> sections;
  std::set<std::string> names;
  while (!parser.AtEnd()) {
    ASSIGN_OR_RETURN(JaasSection section, parser.Section());
    if (!names.insert(section.name).second) {
      return parser.Expected(fmt::format("only one section {}", Excerpt(section.name)));
    }
    sections.push_back(std::move(section));
  }
  return sections;
}

TextMap SystemPropertiesOf(std::string_view java_options) {
  std::string options(Trimmed(java_options));
  // A compose file's list of variables keeps the quotes around a value.
  if (options.size() >= 2 && options.starts_with('"') && options.ends_with('"')) {
    options = options.substr(1, options.size() - 2);
  }
  std::ranges::replace_if(options, [](char c) { return kJaasSpace.contains(c); }, ' ');
  TextMap properties;
  for (std::string_view option : SplitAt(options, ' ')) {
    if (!SkipPrefix(option, "-D")) continue;
    const size_t equals = option.find('=');
    properties.insert_or_assign(
        std::string(option.substr(0, equals)),
        std::string(equals == std::string_view::npos ? "" : option.substr(equals + 1)));
  }
  return properties;
}

std::string JaasPathOf(const TextMap& properties) {
  const auto found = properties.find("java.security.auth.login.config");
  if (found == properties.end()) return "";
  std::string_view path = found->second;
  SkipPrefix(path, "=");  // In Java, a second '=' turns off the default files.
  if (SkipPrefix(path, "file:")) SkipPrefix(path, "//");
  return std::string(path);
}

absl::StatusOr<std::vector<JaasSection>> ReadJaasFile(const TextMap& properties) {
  const std::string path = JaasPathOf(properties);
  if (path.empty()) return std::vector<JaasSection>();
  ASSIGN_OR_RETURN(const std::string bytes, ReadFileBytes(path));
  const absl::StatusOr<std::string> text = DecodeLines(bytes);
  if (!text.ok()) return ErrorAt(path + " ", text.status());
  absl::StatusOr<std::vector<JaasSection>> sections = ParseJaasFile(*text, properties);
  if (!sections.ok()) return ErrorAt(path + " ", sections.status());
  return sections;
}

}  // namespace garam::sasl
