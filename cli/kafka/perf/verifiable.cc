#include "cli/kafka/perf/verifiable.h"

#include <fmt/format.h>

#include <ostream>
#include <utility>

#include "cli/shared/json.h"
#include "cli/shared/old_options.h"
#include "cli/shared/stop_signal.h"
#include "common/clock.h"

namespace garam::cli {

std::string SerializeEvent(std::string_view name, const boost::json::object& fields) {
  boost::json::object event{{"timestamp", SystemClock().WallMs()}, {"name", name}};
  for (const auto& field : fields) event.emplace(field.key(), field.value());
  return SerializeJson(std::move(event));
}

void PrintEvent(std::ostream& out, std::string_view name, const boost::json::object& fields) {
  out << SerializeEvent(name, fields) + "\n" << std::flush;
}

boost::json::value JsonStringOrNull(std::optional<std::string_view> text) {
  if (!text) return nullptr;
  return boost::json::string(*text);
}

absl::StatusOr<client::Properties> VerifiableProperties(const Options& options,
                                                        std::string_view old_option,
                                                        std::ostream& out) {
  if (!options.Has(old_option)) return FileProperties(options, "command-config");
  if (options.Has("command-config")) {
    return UsageError(
        fmt::format("Options --{} and --command-config are mutually exclusive.", old_option));
  }
  PrintDeprecatedOption(old_option, "command-config", out);
  return FileProperties(options, old_option);
}

int RunVerifiable(Invocation& invocation, const SubcommandSyntax& syntax, VerifiableFunction run) {
  if (invocation.arguments.empty()) {
    invocation.out << syntax.Help(nullptr);
    return 0;
  }
  return RunWithSubcommands(invocation, syntax, [&](const Options& options) -> absl::StatusOr<int> {
    std::atomic<int> signal_code = 0;
    const StopSignal signal([&](int code) { signal_code = code; });
    RETURN_IF_ERROR(run(invocation, options, signal_code));
    return invocation.out ? signal_code.load() : 1;
  });
}

}  // namespace garam::cli
