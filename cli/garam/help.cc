#include "cli/garam/help.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/kafka/command_table.h"

namespace garam::cli {
namespace {

// Omits the common options that `action` redefines.
std::string OptionRows(std::span<const Option> options, const Action& action) {
  std::vector<HelpRow> rows;
  for (const Option& option : options) {
    if (FindOption(&action, option.name) == &option) rows.push_back(HelpRowOf(SpecOf(option)));
  }
  return FormatHelpRows(rows);
}

template <class Entry>
std::string SummaryRows(std::span<const Entry> entries) {
  std::vector<HelpRow> rows;
  for (const Entry& entry : entries) rows.emplace_back(entry.name, entry.summary);
  return FormatHelpRows(rows);
}

std::string ActionHelp(const CommandGroup& group, const Action& action) {
  std::string command = fmt::format("garam {}", group.name);
  if (!action.name.empty()) command += fmt::format(" {}", action.name);
  std::string text = fmt::format("{}\n\nUsage: {}{}{} [OPTIONS]\n\nExamples:\n", action.summary,
                                 command, action.words.empty() ? "" : " ", action.words);
  for (std::string_view rest = action.examples; !rest.empty();) {
    const size_t end = std::min(rest.find('\n'), rest.size());
    text += fmt::format("  {}\n", rest.substr(0, end));
    rest.remove_prefix(std::min(rest.size(), end + 1));
  }
  if (!action.options.empty()) text += "\nOptions:\n" + OptionRows(action.options, action);
  text += "\nCommon options:\n" + OptionRows(CommonOptions(), action);
  return action.details.empty() ? text : fmt::format("{}\n{}\n", text, action.details);
}

}  // namespace

std::string GeneralHelp() {
  return fmt::format(
      "Usage: garam COMMAND [OPTIONS]\n\n{}\n"
      "Apache Kafka's commands, with the same options and output:\n\n{}\n"
      "Run `garam COMMAND --help` for details. Commands connect to the brokers in --brokers, or\n"
      "else in the environment variable GARAM_BROKERS, or else to 127.0.0.1:9092. They take TLS\n"
      "and SASL settings from the file in --command-config, or else in GARAM_COMMAND_CONFIG.\n",
      SummaryRows(CommandGroups()), SummaryRows(Commands()));
}

std::string HelpFor(const ParsedArgs& parsed) {
  if (parsed.group == nullptr) return GeneralHelp();
  if (parsed.action != nullptr) return ActionHelp(*parsed.group, *parsed.action);
  return fmt::format(
      "Usage: garam {0} COMMAND [OPTIONS]\n\n{1}\nRun `garam {0} COMMAND --help` for details.\n",
      parsed.group->name, SummaryRows(parsed.group->actions));
}

}  // namespace garam::cli
