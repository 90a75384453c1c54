// Runs `garam`, or a kafka-* command if that is the program's name or its first argument.
#include <fcntl.h>
#include <unistd.h>

#include <cstdlib>
#include <iostream>
#include <optional>

#include "cli/garam/run.h"
#include "cli/kafka/command_table.h"
#include "cli/shared/escaped_output.h"
#include "cli/shared/output_descriptor.h"

namespace garam::cli {
namespace {

// Otherwise, a socket would get the descriptor of a closed standard stream. The replacement is open
// in the wrong direction, so that using the stream still fails.
void ReserveClosedStreams() {
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (fcntl(stream, F_GETFD) < 0) open("/dev/null", stream == STDIN_FILENO ? O_WRONLY : O_RDONLY);
  }
}

// Whether a write to standard output has failed, as on a full disk. A closed pipe or a closed
// stream means that the caller wants no more output, and does not count.
bool HasLostOutput() {
  if (std::cout.flush() || HasReaderClosed(STDOUT_FILENO)) return false;
  return (fcntl(STDOUT_FILENO, F_GETFL) & O_ACCMODE) != O_RDONLY;
}

int Main(int count, char** values) {
  ReserveClosedStreams();
  std::string name = values[0];
  name = name.substr(name.rfind('/') + 1);
  std::vector<std::string> arguments(values + 1, values + count);
  const Command* command = FindCommand(name);
  if (command == nullptr && !arguments.empty()) {
    command = FindCommand(arguments.front());
    if (command != nullptr) arguments.erase(arguments.begin());
  }
  Invocation invocation{command == nullptr ? name : std::string(command->name),
                        std::move(arguments),
                        std::cin,
                        std::cout,
                        std::cerr,
                        client::TcpNetwork()};
  int code = 0;
  if (command != nullptr) {
    std::optional<EscapedOutput> out;
    std::optional<EscapedOutput> err;
    if (isatty(STDOUT_FILENO) != 0) out.emplace(std::cout);
    if (isatty(STDERR_FILENO) != 0) err.emplace(std::cerr);
    code = command->run(invocation);
  } else {
    const char* const brokers = std::getenv("GARAM_BROKERS");
    const char* const config = std::getenv("GARAM_COMMAND_CONFIG");
    const char* const registry = std::getenv("GARAM_SCHEMA_REGISTRY");
    code = RunGaram(invocation, {.brokers = brokers == nullptr ? "" : brokers,
                                 .command_config = config == nullptr ? "" : config,
                                 .schema_registry = registry == nullptr ? "" : registry,
                                 .is_input_a_terminal = isatty(STDIN_FILENO) != 0,
                                 .out = TerminalOf(STDOUT_FILENO),
                                 .err = TerminalOf(STDERR_FILENO)});
  }
  if (!HasLostOutput()) return code;
  std::cerr << "error: a write to standard output failed, so the output is incomplete\n"
               "hint: The disk may be full, or the pipe may be non-blocking.\n";
  return code == 0 ? 1 : code;
}

}  // namespace
}  // namespace garam::cli

int main(int count, char** values) {
  std::ios::sync_with_stdio(false);
  return garam::cli::Main(count, values);
}
