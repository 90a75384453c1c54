#include "broker/app/command_line.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/text/arguments.h"

namespace garam {
namespace {

void AddGaramdOptions(ArgumentParser& parser, CommandLine& line) {
  const auto select = [&](CommandLine::Action action) {
    return [&parser, &line, action](const std::string&) {
      line.action = action;
      parser.Stop();
      return absl::OkStatus();
    };
  };
  parser.AllowAbbreviations();
  parser.Bind({"config", "FILE", "Read the configuration from this server.properties file."},
              line.file);
  parser.Bind({"set", "KEY=VALUE...", "Override the file and the environment; repeatable."},
              line.sets);
  parser.Add({"keys", "", "Print the description of every key as Markdown, and exit."},
             select(CommandLine::Action::kShowKeys));
  parser.Add({"metrics", "", "Print the description of every metric as Markdown, and exit."},
             select(CommandLine::Action::kShowMetrics));
  parser.Add({"version", "", "Print the version and exit."},
             select(CommandLine::Action::kShowVersion));
  parser.Add({"help", "", "Print this help and exit.", 'h'},
             select(CommandLine::Action::kShowHelp));
}

}  // namespace

absl::StatusOr<CommandLine> ParseCommandLine(int count, char* const* arguments) {
  CommandLine line;
  ArgumentParser parser("garamd");
  AddGaramdOptions(parser, line);
  const absl::Status status =
      parser.Parse(std::vector<std::string>(arguments + std::min(count, 1), arguments + count));
  if (status.ok()) return line;
  return absl::InvalidArgumentError(
      fmt::format("{}\n{}", std::string(status.message()), parser.Hint()));
}

std::string CommandLineHelp() {
  CommandLine unused;
  ArgumentParser parser("garamd", "garamd: a Kafka-compatible message broker");
  AddGaramdOptions(parser, unused);
  return parser.Help() + "\n";
}

}  // namespace garam
