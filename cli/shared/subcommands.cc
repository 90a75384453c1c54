#include "cli/shared/subcommands.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>

#include "common/status.h"
#include "common/text/numbers.h"

namespace garam::cli {
namespace {

using Type = Option::Type;

constexpr std::string_view kSubcommandsServer = "bootstrap-server";
constexpr std::string_view kSubcommandsController = "bootstrap-controller";
constexpr Option kSubcommandsHelp{
    .name = "help", .help = "Print usage information.", .letter = 'h'};
constexpr size_t kUsageColumns = 100;

bool Has(std::span<const Option> options, std::string_view name) {
  return std::any_of(options.begin(), options.end(), [&](const auto& o) { return o.name == name; });
}

// COMMAND_CONFIG for --command-config.
std::string ValueName(const Option& option) {
  std::string name;
  for (const char each : option.name) {
    name += each == '-' ? '_' : static_cast<char>(std::toupper(each));
  }
  return name;
}

std::string LetterAndName(const Option& option) {
  const std::string letter = option.letter == 0 ? "" : fmt::format("-{}, ", option.letter);
  const std::string value = option.type == Type::kFlag ? "" : " " + ValueName(option);
  return fmt::format("{}--{}{}", letter, option.name, value);
}

bool IsNumber(std::string_view text, Type type) {
  int32_t integer = 0;
  int64_t number = 0;
  return type == Type::kInteger ? ParseNumber(text, integer) : ParseNumber(text, number);
}

absl::Status CheckValue(const Option& option, const std::string& value) {
  if (option.type == Type::kText || IsNumber(value, option.type)) return absl::OkStatus();
  return absl::InvalidArgumentError(
      fmt::format("argument --{}: could not convert '{}' to {} (For input string: \"{}\")",
                  option.name, value, option.type == Type::kLong ? "Long" : "Integer", value));
}

// Reads the options of the command or of its subcommand, up to the first positional argument.
class OptionReader {
 public:
  OptionReader(std::span<const Option> options, const std::vector<std::string>& arguments,
               size_t& at, Options::Values& given)
      : options_(options), arguments_(arguments), at_(at), given_(given) {}

  // False once --help was read.
  absl::StatusOr<bool> Read() {
    for (; at_ < arguments_.size(); ++at_) {
      const std::string& word = arguments_[at_];
      if (word.size() < 2 || word[0] != '-') break;
      const size_t equals = word.find('=');
      const std::string name = word.substr(0, equals);
      ASSIGN_OR_RETURN(const Option* const option, Find(name));
      std::vector<std::string>& values = given_[std::string(option->name)];
      if (option->name == kSubcommandsHelp.name) return false;
      if (option->type == Type::kFlag) continue;
      if (equals != std::string::npos) {
        values.push_back(word.substr(equals + 1));
      } else if (at_ + 1 < arguments_.size() && IsValue(arguments_[at_ + 1])) {
        values.push_back(arguments_[++at_]);
      } else {
        return absl::InvalidArgumentError(
            fmt::format("argument {}: expected one argument", Names(*option)));
      }
      while (option->takes_several && at_ + 1 < arguments_.size() && IsValue(arguments_[at_ + 1])) {
        values.push_back(arguments_[++at_]);
      }
      RETURN_IF_ERROR(CheckValue(*option, values.back()));
      if (!option->is_repeatable) values.erase(values.begin(), values.end() - 1);
      RETURN_IF_ERROR(CheckAddresses(option->name));
    }
    return true;
  }

  absl::Status CheckRequired(bool needs_address) const {
    for (const Option& option : options_) {
      if (option.is_required && !given_.contains(option.name)) {
        return absl::InvalidArgumentError(fmt::format("argument {} is required", Names(option)));
      }
    }
    if (needs_address && Has(options_, kSubcommandsController) &&
        !given_.contains(kSubcommandsServer) && !given_.contains(kSubcommandsController)) {
      std::string names;
      for (const Option& option : options_) {
        if (option.name == kSubcommandsServer || option.name == kSubcommandsController)
          names += " " + Names(option);
      }
      return absl::InvalidArgumentError(fmt::format("one of the arguments{} is required", names));
    }
    return absl::OkStatus();
  }

 private:
  static bool IsValue(const std::string& word) {
    return word.size() < 2 || word[0] != '-' || IsNumber(word, Type::kLong);
  }

  static std::string Names(const Option& option) {
    return option.letter == 0 ? fmt::format("--{}", option.name)
                              : fmt::format("--{}/-{}", option.name, option.letter);
  }

  // Finds an option by its letter, its name, or a prefix of its name.
  absl::StatusOr<const Option*> Find(const std::string& word) const {
    std::vector<const Option*> found;
    const std::string name = word.substr(std::min<size_t>(2, word.find_first_not_of('-')));
    const bool is_long = word.starts_with("--");
    const auto look_at = [&](const Option& option) {
      if (is_long ? option.name == name : word == fmt::format("-{}", option.letter)) {
        found = {&option};
        return true;
      }
      if (is_long && option.name.starts_with(name)) found.push_back(&option);
      return false;
    };
    const bool is_exact =
        look_at(kSubcommandsHelp) || std::any_of(options_.begin(), options_.end(), look_at);
    if (is_exact || found.size() == 1) return found.front();
    if (found.empty())
      return absl::InvalidArgumentError(fmt::format("unrecognized arguments: '{}'", word));
    std::vector<std::string> names;
    for (const Option* option : found) names.push_back(fmt::format("--{}", option->name));
    return absl::InvalidArgumentError(
        fmt::format("ambiguous option: {} could match {}", word, fmt::join(names, ", ")));
  }

  absl::Status CheckAddresses(std::string_view latest) const {
    if (latest != kSubcommandsServer && latest != kSubcommandsController) return absl::OkStatus();
    const std::string_view other =
        latest == kSubcommandsServer ? kSubcommandsController : kSubcommandsServer;
    if (!Has(options_, other) || !given_.contains(other)) return absl::OkStatus();
    return absl::InvalidArgumentError(
        fmt::format("argument --{}: not allowed with argument --{}", latest, other));
  }

  const std::span<const Option> options_;
  const std::vector<std::string>& arguments_;
  size_t& at_;
  Options::Values& given_;
};

absl::Status Unknown(const SubcommandSyntax& syntax, const std::string& word) {
  std::vector<std::string> names;
  for (const Subcommand& each : syntax.subcommands) names.push_back(fmt::format("'{}'", each.name));
  return absl::InvalidArgumentError(
      fmt::format("invalid choice: '{}' (choose from {})", word, fmt::join(names, ", ")));
}

}  // namespace

const Subcommand* SubcommandSyntax::Find(std::string_view name) const {
  const auto found = std::find_if(subcommands.begin(), subcommands.end(),
                                  [&](const Subcommand& each) { return each.name == name; });
  return found == subcommands.end() ? nullptr : &*found;
}

std::string SubcommandSyntax::Usage(const Subcommand* subcommand) const {
  std::vector<std::string> words{"[-h]"};
  if (subcommand != nullptr) words = {std::string(subcommand->name), "[-h]"};
  for (const Option& option : subcommand == nullptr ? options : subcommand->options) {
    const std::string word = fmt::format("--{}{}", option.name,
                                         option.type == Type::kFlag ? "" : " " + ValueName(option));
    words.push_back(option.is_required ? word : fmt::format("[{}]", word));
  }
  if (subcommand == nullptr && !subcommands.empty()) {
    std::vector<std::string_view> names;
    for (const Subcommand& each : subcommands) names.push_back(each.name);
    words.push_back(fmt::format("{{{}}} ...", fmt::join(names, ",")));
  }
  std::string text;
  std::string line = fmt::format("usage: {}", program);
  for (const std::string& word : words) {
    if (line.size() + 1 + word.size() > kUsageColumns) {
      text += line + "\n";
      line = std::string(7 + program.size(), ' ');
    }
    line += " " + word;
  }
  return text + line + "\n";
}

std::string SubcommandSyntax::Help(const Subcommand* subcommand) const {
  std::string text = fmt::format("{}\n{}\n", Usage(subcommand),
                                 subcommand == nullptr ? summary : subcommand->help);
  if (subcommand == nullptr && !subcommands.empty()) {
    text += "\ncommands:\n";
    for (const Subcommand& each : subcommands) text += UsageRow(each.name, each.help);
  }
  text += "\noptions:\n" + UsageRow(LetterAndName(kSubcommandsHelp), kSubcommandsHelp.help);
  for (const Option& option : subcommand == nullptr ? options : subcommand->options) {
    text += UsageRow(LetterAndName(option), option.help);
  }
  return text;
}

absl::StatusOr<Options> ParseSubcommand(const SubcommandSyntax& syntax,
                                        const std::vector<std::string>& arguments) {
  Options::Values given;
  size_t at = 0;
  OptionReader level(syntax.options, arguments, at, given);
  ASSIGN_OR_RETURN(const bool should_continue, level.Read());
  if (!should_continue) return Options(given, {});
  std::vector<std::string> words;
  if (!syntax.subcommands.empty()) {
    if (at == arguments.size()) return absl::InvalidArgumentError("too few arguments");
    const Subcommand* const subcommand = syntax.Find(arguments[at]);
    if (subcommand == nullptr) return Unknown(syntax, arguments[at]);
    words.push_back(arguments[at++]);
    OptionReader sublevel(subcommand->options, arguments, at, given);
    ASSIGN_OR_RETURN(const bool is_complete, sublevel.Read());
    if (!is_complete) return Options(given, words);
    RETURN_IF_ERROR(sublevel.CheckRequired(syntax.needs_address));
  }
  if (at < arguments.size()) {
    return absl::InvalidArgumentError(fmt::format("unrecognized arguments: '{}'", arguments[at]));
  }
  RETURN_IF_ERROR(level.CheckRequired(syntax.needs_address));
  return Options(given, words);
}

}  // namespace garam::cli
