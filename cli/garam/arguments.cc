#include "cli/garam/arguments.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "cli/garam/hints.h"
#include "cli/kafka/command_table.h"
#include "common/text/numbers.h"

namespace garam::cli {
namespace {

using Type = Option::Type;

absl::Status CheckOptionValue(const Option& option, std::string_view value) {
  int32_t integer = 0;
  int64_t number = 0;
  const bool is_valid = option.type == Type::kInteger
                            ? ParseNumber(value, integer)
                            : option.type != Type::kLong || ParseNumber(value, number);
  return is_valid ? absl::OkStatus() : absl::InvalidArgumentError("expected an integer");
}

absl::Status CheckPositionalCount(const Action& action, size_t count) {
  size_t count_min = 0;
  size_t count_max = 0;
  const std::vector<std::string> placeholders =
      absl::StrSplit(std::string(action.words), ' ', absl::SkipEmpty());
  for (const std::string& name : placeholders) {
    if (!name.starts_with('[') && count_min++ == count) {
      return absl::InvalidArgumentError(name.substr(0, name.find('.')) + " is missing");
    }
    count_max = absl::StrContains(name, "...") ? std::numeric_limits<size_t>::max() : count_max + 1;
  }
  return count <= count_max ? absl::OkStatus() : absl::InvalidArgumentError("too many arguments");
}

// Feeds the command tables to an ArgumentParser, and collects the result.
class CommandTableParser {
 public:
  explicit CommandTableParser(std::span<const CommandGroup> groups) {
    AddOptions(CommonOptions());
    parser_.BindPositional(positional_);
    for (const CommandGroup& group : groups) {
      parser_.AddSubcommand(group.name, group.summary, [this, &group] { SelectGroup(group); });
    }
    // main() runs these when they come first. They are added here for the spelling suggestions.
    for (const Command& command : Commands()) {
      parser_.AddSubcommand(command.name, command.summary, [this, &command] {
        kafka_command_ = command.name;
        parser_.Stop();
      });
    }
  }

  absl::StatusOr<ParsedArgs> Parse(const std::vector<std::string>& arguments, bool is_partial) {
    absl::Status status = parser_.Parse(arguments);
    if (!kafka_command_.empty()) {
      return ErrorWithHint(fmt::format("{} must be the first argument", kafka_command_),
                           fmt::format("Run `garam {} --help` for usage.", kafka_command_));
    }
    parsed_.incomplete_option = FindOption(parsed_.action, parser_.incomplete_option());
    parsed_.options = Options(std::move(values_), std::move(positional_));
    if (is_partial || parsed_.options.Has("help")) {
      if (parsed_.incomplete_option != nullptr) return parsed_;
    } else if (status.ok() && parsed_.action != nullptr) {
      status = CheckPositionalCount(*parsed_.action, parsed_.options.words().size());
    }
    if (!status.ok()) return WithHint(status, parser_.Hint());
    return parsed_;
  }

 private:
  void AddOptions(std::span<const Option> options) {
    for (const Option& option : options) {
      parser_.Add(SpecOf(option), [this, &option](const std::string& value) {
        std::vector<std::string>& values = values_[std::string(option.name)];
        if (option.type == Type::kFlag) {
          const bool is_set = value.empty() || value == "true";
          return is_set ? absl::OkStatus()
                        : absl::InvalidArgumentError(
                              "the option takes no value; omit it to turn it off");
        }
        if (!option.is_repeatable) values.clear();
        values.push_back(value);
        return CheckOptionValue(option, value);
      });
    }
  }

  void SelectGroup(const CommandGroup& group) {
    parsed_.group = &group;
    if (group.actions[0].name.empty()) return SelectAction(group.actions[0]);
    for (const Action& action : group.actions) {
      parser_.AddSubcommand(action.name, action.summary, [this, &action] { SelectAction(action); });
    }
  }

  void SelectAction(const Action& action) {
    parsed_.action = &action;
    AddOptions(action.options);
  }

  ArgumentParser parser_{"garam"};
  ParsedArgs parsed_;
  Options::Values values_;
  std::vector<std::string> positional_;
  std::string_view kafka_command_;
};

}  // namespace

absl::StatusOr<ParsedArgs> ParseArgs(std::span<const CommandGroup> groups,
                                     const std::vector<std::string>& arguments) {
  return CommandTableParser(groups).Parse(arguments, /*is_partial=*/false);
}

absl::StatusOr<ParsedArgs> ParsePartialArgs(std::span<const CommandGroup> groups,
                                            const std::vector<std::string>& arguments) {
  return CommandTableParser(groups).Parse(arguments, /*is_partial=*/true);
}

const Option* FindOption(const Action* action, std::string_view name) {
  const std::span<const Option> own =
      action == nullptr ? std::span<const Option>() : action->options;
  for (const std::span<const Option> options : {own, CommonOptions()}) {
    const auto found = std::ranges::find(options, name, &Option::name);
    if (found != options.end()) return &*found;
  }
  return nullptr;
}

OptionSpec SpecOf(const Option& option) {
  const bool needs_placeholder = option.type != Type::kFlag && option.value.empty();
  return {option.name, needs_placeholder ? "VALUE" : option.value, option.help, option.letter};
}

}  // namespace garam::cli
