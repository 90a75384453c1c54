#include "cli/garam/run.h"

#include <ostream>

#include "cli/garam/action.h"
#include "cli/garam/arguments.h"
#include "cli/garam/help.h"

namespace garam::cli {

int RunGaram(Invocation& invocation, const Surroundings& surroundings) {
  constexpr int kMisused = 2;
  std::vector<std::string>& arguments = invocation.arguments;
  if (!arguments.empty() && arguments[0] == "help") {
    arguments.erase(arguments.begin());
    arguments.emplace_back("--help");
  }
  const absl::StatusOr<Line> line = ParseLine(Areas(), arguments);
  if (!line.ok()) {
    const Options none;
    Session(invocation, surroundings, none).PrintError(line.status());
    return kMisused;
  }
  if (line->options.Has("version")) {
    invocation.out << "garam " << GARAM_VERSION << "\n";
    return 0;
  }
  if (line->action == nullptr || line->options.Has("help")) {
    invocation.out << HelpFor(*line);
    return 0;
  }
  Session session(invocation, surroundings, line->options);
  const absl::StatusOr<int> code = line->action->run(session);
  session.EndProgress();
  if (code.ok()) return *code;
  session.PrintError(code.status());
  return 1;
}

}  // namespace garam::cli
