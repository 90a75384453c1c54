#include "cli/shared/command.h"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <ostream>

#include "cli/shared/old_options.h"
#include "cli/shared/time_text.h"
#include "common/clock.h"

namespace garam::cli {
namespace {

constexpr char kUsage[] = "garam/usage";

std::string TimeStamp() { return LocalTimeText("%F %T,%f", SystemClock().WallMs()); }

int PrintUsage(Invocation& invocation, std::string_view message, const Syntax& syntax) {
  invocation.err << message << "\n" << syntax.Usage();
  return 1;
}

}  // namespace

absl::Status UsageError(std::string_view message) {
  absl::Status status = absl::InvalidArgumentError({message.data(), message.size()});
  status.SetPayload(kUsage, {});
  return status;
}

bool IsUsageError(const absl::Status& status) { return status.GetPayload(kUsage).has_value(); }

absl::Status NotTogether(std::string_view used, std::string_view other) {
  return UsageError(fmt::format("Option \"[{}]\" can't be used with option \"[{}]\"", used, other));
}

absl::Status CheckRequired(const Options& options, std::initializer_list<std::string_view> names) {
  for (const std::string_view name : names) {
    if (!options.Has(name)) {
      return UsageError(fmt::format("Missing required argument \"[{}]\"", name));
    }
  }
  return absl::OkStatus();
}

int PrintVersion(Invocation& invocation) {
  invocation.out << kKafkaVersion << " (Garam " << GARAM_VERSION << ")\n";
  return 0;
}

std::string ErrorText(const absl::Status& status) {
  const std::string exception = client::ExceptionName(status);
  return fmt::format("{}{}{}", exception, exception.empty() ? "" : ": ",
                     std::string(status.message()));
}

int RunWithOptions(Invocation& invocation, const Syntax& syntax,
                   absl::FunctionRef<absl::StatusOr<int>(const Options& options)> run) {
  if (!ReplaceOldOptions(invocation, syntax.options)) return 1;
  const absl::StatusOr<Options> options = Options::Parse(syntax, invocation.arguments);
  if (!options.ok() && syntax.explains_unknown) {
    return PrintUsage(invocation, std::string(options.status().message()), syntax);
  }
  if (!options.ok()) {
    invocation.err << syntax.error_prefix << std::string(options.status().message()) << "\n";
    return 1;
  }
  if (invocation.arguments.empty() || options->Has("help")) {
    return PrintUsage(invocation, syntax.summary, syntax);
  }
  if (options->Has("version")) return PrintVersion(invocation);
  const absl::StatusOr<int> code = run(*options);
  if (code.ok()) return *code;
  if (IsUsageError(code.status())) {
    return PrintUsage(invocation, std::string(code.status().message()), syntax);
  }
  invocation.err << syntax.error_prefix << ErrorText(code.status()) << "\n";
  return 1;
}

int RunWithSubcommands(Invocation& invocation, const SubcommandSyntax& syntax,
                       absl::FunctionRef<absl::StatusOr<int>(const Options& options)> run) {
  std::vector<Option> all(syntax.options.begin(), syntax.options.end());
  for (const Subcommand& each : syntax.subcommands) {
    all.insert(all.end(), each.options.begin(), each.options.end());
  }
  if (!ReplaceOldOptions(invocation, all)) return 1;
  const absl::StatusOr<Options> options = ParseSubcommand(syntax, invocation.arguments);
  if (options.ok() && options->Has("help")) {
    const bool is_whole = options->words().empty();
    invocation.out << syntax.Help(is_whole ? nullptr : syntax.Find(options->words()[0]));
    return syntax.help_code;
  }
  const absl::StatusOr<int> code = options.ok() ? run(*options) : options.status();
  if (code.ok()) return *code;
  const std::string text = ErrorText(code.status());
  const bool is_usage = !options.ok() || IsUsageError(code.status());
  if (is_usage && syntax.is_terse) {
    invocation.err << fmt::format("Command line error: {}. Type --help for help.\n", text);
  } else if (is_usage) {
    const auto is_subcommand = [&](const std::string& word) {
      return syntax.Find(word) != nullptr;
    };
    const auto word =
        std::find_if(invocation.arguments.begin(), invocation.arguments.end(), is_subcommand);
    invocation.err << syntax.Usage(word == invocation.arguments.end() ? nullptr
                                                                      : syntax.Find(*word))
                   << syntax.program << ": error: " << text << "\n";
  } else {
    invocation.err << text << "\n";
  }
  return 1;
}

void LogError(Invocation& invocation, const absl::Status& status) {
  invocation.err << fmt::format("[{}] ERROR {}\n", TimeStamp(), ErrorText(status));
}

void LogWarning(Invocation& invocation, std::string_view text) {
  invocation.err << fmt::format("[{}] WARN {}\n", TimeStamp(), text);
}

absl::StatusOr<client::Properties> FileProperties(const Options& options, std::string_view option) {
  const std::optional<std::string> file = options.Text(option);
  return file ? client::ReadClientProperties(*file) : client::Properties();
}

absl::StatusOr<std::unique_ptr<client::Client>> MakeClient(Invocation& invocation,
                                                           const Options& options,
                                                           std::string_view file_option,
                                                           client::Properties fixed) {
  if (options.Has("bootstrap-controller")) {
    return absl::InvalidArgumentError(
        "--bootstrap-controller is not supported, because Garam's controllers do not serve the "
        "Kafka protocol. Use --bootstrap-server with the address of a broker.");
  }
  RETURN_IF_ERROR(options.Check({"bootstrap-server", file_option}));
  ASSIGN_OR_RETURN(client::Properties properties, FileProperties(options, file_option));
  fixed.merge(properties);
  properties = std::move(fixed);
  if (const auto servers = options.Text("bootstrap-server")) {
    properties["bootstrap.servers"] = *servers;
  }
  absl::StatusOr<client::ClientSettings> settings =
      client::SettingsOf(properties, invocation.network);
  if (!settings.ok()) {
    return absl::InvalidArgumentError(fmt::format("Failed to create new KafkaAdminClient\n{}",
                                                  std::string(settings.status().message())));
  }
  // A request can wait for a minute, and the user may interrupt it. As in Kafka's tools, the output
  // therefore appears at once, and a closed pipe does not end the command between two changes.
  invocation.out << std::unitbuf;
  std::signal(SIGPIPE, SIG_IGN);
  return std::make_unique<client::Client>(
      *std::move(settings), invocation.network,
      [&invocation](std::string_view line) { LogWarning(invocation, line); });
}

}  // namespace garam::cli
