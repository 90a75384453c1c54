// The inputs and outputs of a command, and the option and error handling of the kafka-* commands.
#pragma once

#include <functional>
#include <iosfwd>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "cli/shared/options.h"
#include "cli/shared/subcommands.h"
#include "client/core/client.h"
#include "client/core/settings.h"

namespace garam::cli {

struct Invocation {
  std::string name;
  std::vector<std::string> arguments;
  std::istream& in;
  std::ostream& out;
  std::ostream& err;
  client::Network& network;
};

// Returns the exit code.
using CommandFunction = int (*)(Invocation& invocation);

// The Kafka release that these commands imitate. The output of --version starts with it.
inline constexpr std::string_view kKafkaVersion = "4.4.0";

// An error that is printed with the usage text.
absl::Status UsageError(std::string_view message);
bool IsUsageError(const absl::Status& status);
// A usage error for two mutually exclusive options.
absl::Status NotTogether(std::string_view used, std::string_view other);
// A usage error for the first of `names` that is missing, or OK.
absl::Status CheckRequired(const Options& options, std::initializer_list<std::string_view> names);

// Prints the output of --version, and returns 0.
int PrintVersion(Invocation& invocation);

// The error's message, prefixed with Kafka's exception name if the error came from a broker.
std::string ErrorText(const absl::Status& status);

// Parses the options and handles --help and --version; otherwise calls `run`. If `run` fails,
// prints the error to standard error and returns 1.
int RunWithOptions(Invocation& invocation, const Syntax& syntax,
                   absl::FunctionRef<absl::StatusOr<int>(const Options& options)> run);

// The same for commands with subcommands.
int RunWithSubcommands(Invocation& invocation, const SubcommandSyntax& syntax,
                       absl::FunctionRef<absl::StatusOr<int>(const Options& options)> run);

// Logs to standard error in the format of Kafka's commands: time, level and text.
void LogError(Invocation& invocation, const absl::Status& status);
void LogWarning(Invocation& invocation, std::string_view text);

// Reads the client properties that `option` names, and resolves their references to config
// providers. Empty if the option is absent.
absl::StatusOr<client::Properties> FileProperties(const Options& options, std::string_view option);

// Creates a client from --bootstrap-server and the properties file that `file_option` names.
// `fixed` overrides the file. The errors imitate those of creating Kafka's AdminClient.
// Afterwards, the command's output is unbuffered and SIGPIPE is ignored.
absl::StatusOr<std::unique_ptr<client::Client>> MakeClient(Invocation& invocation,
                                                           const Options& options,
                                                           std::string_view file_option,
                                                           client::Properties fixed = {});

}  // namespace garam::cli
