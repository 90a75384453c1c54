#include "cli/shared/options.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/text/numbers.h"

namespace garam::cli {
namespace {

constexpr size_t kNameColumns = 41;
constexpr size_t kHelpColumns = 59;
constexpr Option kOptionsHelp{.name = "help", .help = "Print usage information."};
constexpr Option kVersion{.name = "version", .help = "Display the version."};

std::optional<int64_t> ParseOfType(std::string_view text, Option::Type type) {
  int32_t integer = 0;
  int64_t number = 0;
  if (type != Option::Type::kInteger) {
    return ParseNumber(text, number) ? std::optional(number) : std::nullopt;
  }
  return ParseNumber(text, integer) ? std::optional<int64_t>(integer) : std::nullopt;
}

std::string Heading(const Option& option) {
  std::string_view type;
  switch (option.type) {
    case Option::Type::kFlag:
      return fmt::format("--{}", option.name);
    case Option::Type::kText:
      type = "String";
      break;
    case Option::Type::kInteger:
      type = "Integer";
      break;
    case Option::Type::kLong:
      type = "Long";
      break;
  }
  const std::string_view brackets = option.is_value_optional ? "[]" : "<>";
  return fmt::format("--{} {}{}: {}{}", option.name, brackets[0], type, option.value, brackets[1]);
}

// Removes and returns up to `columns` characters from the front of `text`, breaking at a space.
std::string_view TakeLine(std::string_view& text, size_t columns) {
  size_t end = text.size();
  if (end > columns) {
    end = text.rfind(' ', columns);
    if (end == std::string_view::npos || end == 0) end = columns;
  }
  const std::string_view line = text.substr(0, end);
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(' ', end)));
  return line;
}

}  // namespace

std::string UsageRow(std::string_view heading, std::string_view help) {
  std::string text;
  for (bool is_first = true; !heading.empty() || !help.empty(); is_first = false) {
    const std::string indent = is_first ? "" : "  ";
    const std::string left = indent + std::string(TakeLine(heading, kNameColumns - 3));
    const std::string_view right = TakeLine(help, kHelpColumns - indent.size());
    text += right.empty() ? left : fmt::format("{:{}}{}{}", left, kNameColumns, indent, right);
    text += '\n';
  }
  return text;
}

const Option* Syntax::Find(std::string_view name) const {
  if (name == kOptionsHelp.name) return &kOptionsHelp;
  if (name == kVersion.name) return &kVersion;
  const auto found =
      std::find_if(options.begin(), options.end(), [&](const Option& o) { return o.name == name; });
  return found == options.end() ? nullptr : &*found;
}

std::string Syntax::Usage() const {
  std::vector<Option> rows(options.begin(), options.end());
  rows.push_back(kOptionsHelp);
  rows.push_back(kVersion);
  std::sort(rows.begin(), rows.end(), [](const auto& a, const auto& b) { return a.name < b.name; });
  std::string text = fmt::format("{:{}}{}\n{:{}}{}\n", "Option", kNameColumns, "Description",
                                 "------", kNameColumns, "-----------");
  for (const Option& row : rows) {
    text += UsageRow(Heading(row), row.help);
  }
  return text;
}

absl::StatusOr<Options> Options::Parse(const Syntax& syntax,
                                       const std::vector<std::string>& arguments) {
  Options options;
  options.syntax_ = syntax;
  for (size_t at = 0; at < arguments.size(); ++at) {
    const std::string& word = arguments[at];
    if (word == "--") {
      options.words_.insert(options.words_.end(), arguments.begin() + at + 1, arguments.end());
      break;
    }
    if (word.size() < 2 || word[0] != '-') {
      options.words_.push_back(word);
      continue;
    }
    const std::string body = word.substr(word.starts_with("--") ? 2 : 1);
    const size_t equals = body.find('=');
    const std::string name = body.substr(0, equals);
    const Option* option = syntax.Find(name);
    if (option == nullptr) return absl::InvalidArgumentError(name + " is not a recognized option");
    std::vector<std::string>& values = options.given_[name];
    options.order_.push_back(name);
    if (option->type == Option::Type::kFlag) continue;
    if (equals != std::string::npos) {
      values.push_back(body.substr(equals + 1));
    } else if (option->is_value_optional &&
               (at + 1 == arguments.size() || arguments[at + 1].starts_with('-'))) {
      continue;
    } else if (++at < arguments.size()) {
      values.push_back(arguments[at]);
    } else {
      return absl::InvalidArgumentError(fmt::format("Option {} requires an argument", name));
    }
  }
  return options;
}

absl::Status Options::Check(std::initializer_list<std::string_view> names) const {
  for (const auto& [name, values] : given_) {
    if (names.size() > 0 && !std::ranges::contains(names, name)) continue;
    const Option* const option = syntax_.Find(name);
    if (option == nullptr) continue;
    if (values.size() > 1 && !option->is_repeatable) {
      return absl::InvalidArgumentError(
          fmt::format("Found multiple arguments for option {}, but you asked for only one", name));
    }
    if (option->type == Option::Type::kFlag || option->type == Option::Type::kText) continue;
    for (const std::string& value : values) {
      if (!ParseOfType(value, option->type)) {
        return absl::InvalidArgumentError(
            fmt::format("Cannot parse argument '{}' of option {}", value, name));
      }
    }
  }
  return absl::OkStatus();
}

std::optional<std::string> Options::Text(std::string_view name) const {
  const auto found = given_.find(name);
  if (found == given_.end() || found->second.empty()) return std::nullopt;
  return found->second.back();
}

std::optional<int64_t> Options::Number(std::string_view name) const {
  const std::optional<std::string> text = Text(name);
  return text ? ParseOfType(*text, Option::Type::kLong) : std::nullopt;
}

std::vector<std::string> Options::Texts(std::string_view name) const {
  const auto found = given_.find(name);
  return found == given_.end() ? std::vector<std::string>() : found->second;
}

std::string HideSecret(const std::string& argument) {
  if (!argument.contains('=')) return argument;
  for (const char* word : {"password=", "password =", "jaas.config", "secret", "keystore.key"}) {
    if (argument.contains(word)) return "[hidden]";
  }
  return argument;
}

}  // namespace garam::cli
