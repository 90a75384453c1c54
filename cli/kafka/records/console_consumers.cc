#include "cli/kafka/records/console_consumers.h"

#include <fmt/format.h>
#include <unistd.h>

#include <set>

#include "client/core/settings.h"
#include "common/status.h"

namespace garam::cli {
namespace {

constexpr Renamed kConsoleConsumerProperty{"consumer-property", "command-property"};
constexpr Renamed kFormatterProperty{"property", "formatter-property"};

void PrintDeprecated(const Options& options, const Renamed& renamed, std::ostream& out) {
  if (!options.Has(renamed.old_name)) return;
  out << fmt::format(
      "Option --{} is deprecated and will be removed in a future version. Use --{} instead.\n",
      renamed.old_name, renamed.name);
}

}  // namespace

absl::Status CheckRenamedConsoleOptions(const Options& options, const Renamed& config,
                                        std::ostream& out) {
  for (const Renamed& renamed : {kConsoleConsumerProperty, config}) {
    RETURN_IF_ERROR(CheckNotTogether(options, renamed.old_name, renamed.name));
  }
  PrintDeprecated(options, kConsoleConsumerProperty, out);
  PrintDeprecated(options, config, out);
  return options.Check();
}

absl::StatusOr<client::Properties> ReadConsoleProperties(const Options& options,
                                                         const Renamed& config) {
  const std::optional<std::string> file = options.Text(GivenName(options, config));
  ASSIGN_OR_RETURN(client::Properties properties,
                   file ? client::ReadPropertyMap(*file) : client::Properties());
  client::Properties pairs;
  AddPairs(options.Texts(GivenName(options, kConsoleConsumerProperty)), pairs);
  std::set<std::string> groups;
  if (const auto group = options.Text("group")) groups.insert(*group);
  for (const client::Properties* source : {&properties, &pairs}) {
    const auto found = source->find("group.id");
    if (found != source->end()) groups.insert(found->second);
  }
  if (groups.size() > 1) {
    return UsageError(
        fmt::format("The group ids provided in different places (directly using '--group', via "
                    "'--consumer-property', or via '--{}') do not match. Detected group ids: '{}'",
                    config.old_name, fmt::join(groups, "', '")));
  }
  for (const auto& [key, value] : pairs) properties[key] = value;
  if (!groups.empty()) properties["group.id"] = *groups.begin();
  properties["bootstrap.servers"] = *options.Text("bootstrap-server");
  return client::ResolveReferences(std::move(properties));
}

absl::StatusOr<std::unique_ptr<Formatter>> MakeFormatter(Invocation& invocation,
                                                         const Options& options) {
  RETURN_IF_ERROR(CheckNotTogether(options, kFormatterProperty.old_name, kFormatterProperty.name));
  PrintDeprecated(options, kFormatterProperty, invocation.out);
  ASSIGN_OR_RETURN(client::Properties properties,
                   ReadPropertiesOf(options, "formatter-config", {}));
  for (const std::string side : {"key", "value"}) {
    const std::string name = options.Text(side + "-deserializer").value_or("");
    if (!name.empty()) properties[side + ".deserializer"] = name;
  }
  AddPairs(options.Texts(GivenName(options, kFormatterProperty)), properties);
  const std::string name =
      options.Text("formatter").value_or("org.apache.kafka.tools.consumer.DefaultMessageFormatter");
  absl::StatusOr<std::unique_ptr<Formatter>> formatter =
      Formatter::Make(name, properties, [&](std::string_view line) {
        LogError(invocation, absl::InvalidArgumentError({line.data(), line.size()}));
      });
  if (!formatter.ok()) return UsageError(std::string(formatter.status().message()));
  return formatter;
}

RecordPrinter::Limits LimitsOf(const Options& options, const std::atomic<int>& stopped) {
  RecordPrinter::Limits limits{.records = options.Number("max-messages").value_or(-1),
                               .is_over = [&stopped] { return stopped != 0; },
                               .out_descriptor = STDOUT_FILENO};
  const int64_t timeout_ms = options.Number("timeout-ms").value_or(-1);
  if (timeout_ms >= 0) limits.idle_timeout = std::chrono::milliseconds(timeout_ms);
  return limits;
}

int ReportConsumerError(Invocation& invocation, const absl::Status& status) {
  const auto log = [&](std::string_view what) {
    LogError(invocation, absl::UnknownError(fmt::format("{}\n{}", what, ErrorText(status))));
  };
  if (absl::IsCancelled(status)) {
    invocation.err << "Unable to write to standard out, closing consumer.\n";
  } else if (absl::IsDataLoss(status)) {
    log("Unknown error when running consumer: ");
    return 1;
  } else if (!status.ok()) {
    log("Error processing message, terminating consumer process: ");
  }
  return 0;
}

void ReportProcessed(Invocation& invocation, const Options& options, int64_t count) {
  invocation.err << fmt::format("Processed a total of {} messages\n", count);
  if (options.Has("enable-systest-events")) invocation.out << "shutdown_complete\n";
}

}  // namespace garam::cli
