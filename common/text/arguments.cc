#include "common/text/arguments.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "absl/strings/numbers.h"
#include "common/status.h"
#include "common/text/edit_distance.h"

namespace garam {
namespace {

constexpr size_t kHelpLineColumns = 90;

bool LooksLikeOption(std::string_view argument) {
  return argument.size() > 1 && argument[0] == '-';
}

}  // namespace

absl::Status ArgumentParser::Parse(std::span<const std::string> arguments) {
  bool accepts_options = true;
  while (!arguments.empty() && !is_stopped_) {
    const std::string& argument = arguments.front();
    if (accepts_options && argument == "--") {
      accepts_options = false;
    } else if (accepts_options && LooksLikeOption(argument)) {
      RETURN_IF_ERROR(ReadOptions(arguments));
      continue;
    } else {
      RETURN_IF_ERROR(ReadPositional(argument));
    }
    arguments = arguments.subspan(1);
  }
  return absl::OkStatus();
}

std::optional<int> ArgumentParser::ParseMain(int count, const char* const* arguments) {
  Bind({"help", "", "Print this help and exit.", 'h'}, wants_help_);
  const std::string program = command_;
  absl::Status status =
      Parse(std::vector<std::string>(arguments + std::min(count, 1), arguments + count));
  if (wants_help_) {
    fmt::print("{}", Help());
    return 0;
  }
  if (status.ok() && !subcommands_.empty()) status = Fail(kNoSubcommand, "missing command");
  if (status.ok()) return std::nullopt;
  fmt::print(stderr, "{}: {}\n{}\n", program, std::string(status.message()), Hint());
  return exit_code_;
}

const ArgumentParser::BoundOption* ArgumentParser::Find(std::string_view dashed) const {
  const bool is_long = dashed.starts_with("--");
  const BoundOption* abbreviated = nullptr;
  int prefix_matches = 0;
  for (auto option = options_.rbegin(); option != options_.rend(); ++option) {
    const OptionSpec& spec = option->spec;
    if (is_long ? spec.name == dashed.substr(2) : spec.letter == dashed[1]) return &*option;
    if (is_long && spec.name.starts_with(dashed.substr(2))) {
      abbreviated = &*option;
      ++prefix_matches;
    }
  }
  return allows_abbreviations_ && prefix_matches == 1 ? abbreviated : nullptr;
}

absl::Status ArgumentParser::ReadOptions(std::span<const std::string>& rest) {
  const std::string& typed = std::exchange(rest, rest.subspan(1)).front();
  std::string argument = typed;
  while (argument.size() > 2 && argument[1] != '-' && argument[2] != '=') {
    const BoundOption* const flag = Find(argument.substr(0, 2));
    if (flag == nullptr || !flag->spec.value.empty()) break;
    if (argument.substr(1) == flag->spec.name) return Handle(*flag, "");
    const std::string next = {'-', argument[2]};
    const bool is_known = next != "--" && Find(next) != nullptr;
    // -efalse gives -e a value even if there is an option -f, but -ef is two options.
    const std::string tail = argument.substr(2);
    if (bool value = false; (!is_known || tail.size() > 1) && Store(tail, value).ok()) break;
    RETURN_IF_ERROR(Handle(*flag, ""));
    if (is_stopped_) return absl::OkStatus();
    argument.erase(1, 1);
    if (!is_known) {
      return Fail(kUnexpectedArgument,
                  fmt::format("unknown option '{}' in '{}'", argument.substr(0, argument.find('=')),
                              typed.substr(0, typed.find('='))));
    }
  }
  return ReadOption(argument, rest);
}

absl::Status ArgumentParser::ReadOption(const std::string& argument,
                                        std::span<const std::string>& rest) {
  const auto take = [&]() -> const std::string& {
    return std::exchange(rest, rest.subspan(1)).front();
  };
  const bool is_long = argument.starts_with("--");
  const std::string dashed = argument.substr(0, is_long ? argument.find('=') : 2);
  const BoundOption* const option = Find(dashed);
  if (option == nullptr) {
    std::vector<std::string> names;
    for (const BoundOption& each : options_) names.push_back(fmt::format("--{}", each.spec.name));
    const std::string typed = argument.substr(0, argument.find('='));
    return Fail(kUnexpectedArgument, fmt::format("unknown option '{}'", typed),
                DidYouMean(typed, std::vector<std::string_view>(names.begin(), names.end())));
  }
  const OptionSpec& spec = option->spec;
  if (const size_t end = dashed.size(); end < argument.size()) {
    RETURN_IF_ERROR(Handle(*option, argument.substr(argument[end] == '=' ? end + 1 : end)));
  } else if (spec.value.empty()) {
    RETURN_IF_ERROR(Handle(*option, ""));
  } else if (!rest.empty()) {
    RETURN_IF_ERROR(Handle(*option, take()));
  } else {
    incomplete_option_ = spec.name;
    return Fail(kMissingValue, fmt::format("--{} needs a value", spec.name),
                fmt::format("Use --{} {}.", spec.name, spec.value));
  }
  while (spec.takes_several && !rest.empty() && !LooksLikeOption(rest.front())) {
    RETURN_IF_ERROR(Handle(*option, take()));
  }
  return absl::OkStatus();
}

absl::Status ArgumentParser::Handle(const BoundOption& option, const std::string& value) {
  const absl::Status status = option.handler(value);
  if (status.ok()) return absl::OkStatus();
  return Fail(absl::IsOutOfRange(status) ? kValueNotAllowed : kMalformedValue,
              fmt::format("invalid value '{}' for --{}: {}", value, option.spec.name,
                          std::string(status.message())));
}

absl::Status ArgumentParser::ReadPositional(const std::string& argument) {
  if (subcommands_.empty()) {
    if (positional_ == nullptr) {
      return Fail(kUnexpectedArgument, fmt::format("unexpected argument '{}'", argument));
    }
    positional_->push_back(argument);
    return absl::OkStatus();
  }
  const auto found = std::ranges::find(subcommands_, argument, &BoundSubcommand::name);
  if (found == subcommands_.end()) {
    std::vector<std::string_view> names;
    for (const BoundSubcommand& each : subcommands_) names.push_back(each.name);
    return Fail(kNoSubcommand, fmt::format("unknown command '{}'", argument),
                DidYouMean(argument, names));
  }
  const BoundSubcommand selected = std::move(*found);
  subcommands_.clear();
  command_ += " " + argument;
  summary_ = selected.summary;
  selected.select();
  return absl::OkStatus();
}

absl::Status ArgumentParser::Fail(ExitCode code, const std::string& message, std::string hint) {
  exit_code_ = code;
  hint_ = std::move(hint);
  return absl::InvalidArgumentError(message);
}

std::string ArgumentParser::Hint() const {
  return hint_.empty() ? fmt::format("Run `{} --help` for usage.", command_) : hint_;
}

std::string ArgumentParser::Help() const {
  std::vector<HelpRow> commands;
  for (const BoundSubcommand& each : subcommands_) commands.emplace_back(each.name, each.summary);
  std::vector<HelpRow> options;
  for (const BoundOption& each : options_) options.push_back(HelpRowOf(each.spec));
  return fmt::format("{}\n\nUsage: {}{} [OPTIONS]\n{}\nOptions:\n{}", summary_, command_,
                     commands.empty() ? "" : " COMMAND",
                     commands.empty() ? "" : "\nCommands:\n" + FormatHelpRows(commands),
                     FormatHelpRows(options));
}

absl::Status ArgumentParser::Store(const std::string& text, std::string& target) {
  target = text;
  return absl::OkStatus();
}

absl::Status ArgumentParser::Store(const std::string& text, std::vector<std::string>& target) {
  target.push_back(text);
  return absl::OkStatus();
}

absl::Status ArgumentParser::Store(const std::string& text, bool& target) {
  target = text.empty() || text == "on";
  if (target || text == "off" || absl::SimpleAtob(text, &target)) return absl::OkStatus();
  return absl::InvalidArgumentError("expected true or false");
}

absl::Status ArgumentParser::Store(const std::string& text, double& target) {
  if (absl::SimpleAtod(text, &target)) return absl::OkStatus();
  return absl::InvalidArgumentError("expected a number");
}

std::string DidYouMean(std::string_view word, std::span<const std::string_view> names) {
  std::string_view nearest;
  size_t distance_max = 1 + word.size() / 3;  // A larger distance is unlikely to be a typo.
  for (const std::string_view name : names) {
    const size_t distance = EditDistance(word, name);
    if (distance > distance_max || (distance == distance_max && !nearest.empty())) continue;
    nearest = name;
    distance_max = distance;
  }
  return nearest.empty() ? "" : fmt::format("Did you mean '{}'?", nearest);
}

std::string FormatHelpRows(std::span<const HelpRow> rows) {
  size_t name_columns = 0;
  for (const HelpRow& row : rows) name_columns = std::max(name_columns, row.first.size());
  const size_t indent = name_columns + 4;
  std::string text;
  for (const HelpRow& row : rows) {
    text += fmt::format("  {:{}}  ", row.first, name_columns);
    std::string_view rest = row.second;
    while (indent + rest.size() > kHelpLineColumns) {
      const size_t end = rest.rfind(' ', kHelpLineColumns - indent);
      if (end == std::string_view::npos) break;
      text += fmt::format("{}\n{:{}}", rest.substr(0, end), "", indent);
      rest.remove_prefix(end + 1);
    }
    text += fmt::format("{}\n", rest);
  }
  return text;
}

HelpRow HelpRowOf(const OptionSpec& option) {
  const std::string letter = option.letter == 0 ? "    " : fmt::format("-{}, ", option.letter);
  return {
      fmt::format("{}--{}{}{}", letter, option.name, option.value.empty() ? "" : " ", option.value),
      option.help};
}

}  // namespace garam
