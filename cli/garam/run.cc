#include "cli/garam/run.h"

#include <ostream>

#include "cli/garam/action.h"
#include "cli/garam/arguments.h"
#include "cli/garam/help.h"

namespace garam::cli {

int RunGaram(Invocation& invocation, const Environment& environment) {
  constexpr int kUsageExitCode = 2;
  std::vector<std::string>& arguments = invocation.arguments;
  if (!arguments.empty() && arguments[0] == "help") {
    arguments.erase(arguments.begin());
    arguments.emplace_back("--help");
  }
  const absl::StatusOr<ParsedArgs> parsed = ParseArgs(CommandGroups(), arguments);
  if (!parsed.ok()) {
    const Options none;
    Session(invocation, environment, none).PrintError(parsed.status());
    return kUsageExitCode;
  }
  if (parsed->options.Has("version")) {
    invocation.out << "garam " << GARAM_VERSION << "\n";
    return 0;
  }
  if (parsed->action == nullptr || parsed->options.Has("help")) {
    invocation.out << HelpFor(*parsed);
    return 0;
  }
  Session session(invocation, environment, parsed->options);
  const absl::StatusOr<int> code = parsed->action->run(session);
  session.EndProgress();
  if (code.ok()) return *code;
  session.PrintError(code.status());
  return 1;
}

}  // namespace garam::cli
