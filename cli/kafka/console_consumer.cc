// kafka-console-consumer.
#include <fmt/format.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <ostream>
#include <random>
#include <set>

#include "absl/strings/ascii.h"
#include "cli/kafka/commands.h"
#include "cli/kafka/console_formatter.h"
#include "cli/kafka/console_properties.h"
#include "cli/record_printer.h"
#include "cli/records/consumer.h"
#include "cli/stop_signal.h"
#include "common/numbers.h"
#include "common/status.h"

namespace garam::cli {
namespace {

using Type = Option::Type;

constexpr std::string_view kFormatterProperties =
    "A formatter property, as key=value. Set to true or false: print.value, print.key, "
    "print.timestamp, print.partition, print.offset, print.headers, print.epoch, print.delivery. "
    "Set to a string: key.separator, line.separator, headers.separator, null.literal. Set to one "
    "of Kafka's classes: key.deserializer, value.deserializer, headers.deserializer.";

constexpr Option kConsoleConsumerOptions[] = {
    {"topic", "The topic to read.", Type::kText, "topic"},
    {"include", "Read all topics that match this regular expression.", Type::kText,
     "Java regex (String)"},
    {"partition", "Read only this partition, from its end unless --offset is given.",
     Type::kInteger, "partition"},
    {"offset", "The offset to start at: a number, 'earliest' or 'latest'.", Type::kText,
     "consume offset"},
    {"consumer-property", "(DEPRECATED) Use --command-property.", Type::kText, "consumer_prop",
     true},
    {"command-property", "A consumer property, as key=value.", Type::kText, "consumer_prop", true},
    {"consumer.config", "(DEPRECATED) Use --command-config.", Type::kText, "config file"},
    {"command-config", "A properties file with the consumer's configuration.", Type::kText,
     "config file"},
    {"formatter", "The formatter class. Only Kafka's own formatters are built in.", Type::kText,
     "class"},
    {"property", "(DEPRECATED) Use --formatter-property.", Type::kText, "prop", true},
    {"formatter-property", kFormatterProperties, Type::kText, "prop", true},
    {"formatter-config", "A properties file with formatter properties.", Type::kText,
     "config file"},
    {"from-beginning", "Start at the earliest record if the group has no committed offset."},
    {"max-messages", "Exit after this many records.", Type::kInteger, "num_messages"},
    {"timeout-ms", "Exit if no record arrives for this many ms.", Type::kLong, "timeout_ms"},
    {"skip-message-on-error", "Skip a record that cannot be formatted, instead of exiting."},
    {"bootstrap-server", "REQUIRED: The brokers to connect to, as host:port, separated by commas.",
     Type::kText, "server to connect to"},
    {"key-deserializer", "The deserializer class for keys.", Type::kText, "deserializer for keys"},
    {"value-deserializer", "The deserializer class for values.", Type::kText,
     "deserializer for values"},
    {"enable-systest-events", "Print shutdown_complete when the consumer has closed."},
    {"isolation-level", "'read_committed' omits the records of open and aborted transactions.",
     Type::kText, "level"},
    {"group", "The consumer group to join.", Type::kText, "consumer group id"},
};
constexpr Syntax kConsoleConsumerSyntax{
    .summary = "This tool helps to read data from Kafka topics and outputs it to standard output.",
    .options = kConsoleConsumerOptions,
    .explains_unknown = true};

constexpr Renamed kConsoleConsumerConfig{"consumer.config", "command-config"};
constexpr Renamed kConsoleConsumerProperty{"consumer-property", "command-property"};
constexpr Renamed kFormatterProperty{"property", "formatter-property"};

void PrintDeprecated(const Options& options, const Renamed& renamed, std::ostream& out) {
  if (!options.Has(renamed.old_name)) return;
  out << fmt::format(
      "Option --{} is deprecated and will be removed in a future version. Use --{} instead.\n",
      renamed.old_name, renamed.name);
}

absl::Status CheckConsoleConsumerOptions(const Options& options, std::ostream& out) {
  if (options.Has("topic") == options.Has("include")) {
    return UsageError("Exactly one of the following arguments is required: [topic], [include]");
  }
  RETURN_IF_ERROR(options.Check({"partition"}));
  if (options.Has("partition")) {
    if (!options.Has("topic")) {
      return UsageError("The topic is required when partition is specified.");
    }
    if (options.Has("from-beginning") && options.Has("offset")) {
      return UsageError("Options from-beginning and offset cannot be specified together.");
    }
  } else if (options.Has("offset")) {
    return UsageError("The partition is required when offset is specified.");
  }
  if (!options.Has("bootstrap-server")) {
    return UsageError("Missing required argument \"[bootstrap-server]\"");
  }
  for (const Renamed& renamed : {kConsoleConsumerProperty, kConsoleConsumerConfig}) {
    RETURN_IF_ERROR(CheckNotTogether(options, renamed.old_name, renamed.name));
  }
  PrintDeprecated(options, kConsoleConsumerProperty, out);
  PrintDeprecated(options, kConsoleConsumerConfig, out);
  return options.Check();
}

// Returns the group ID from --group and the properties, which must agree. Empty if none is given.
absl::StatusOr<std::string> GroupOf(const Options& options, const client::Properties& from_file,
                                    const client::Properties& from_pairs) {
  std::set<std::string> groups;
  if (const auto group = options.Text("group")) groups.insert(*group);
  for (const client::Properties* properties : {&from_file, &from_pairs}) {
    const auto found = properties->find("group.id");
    if (found != properties->end()) groups.insert(found->second);
  }
  if (groups.size() > 1) {
    std::string all;
    for (const std::string& group : groups) {
      all += fmt::format("{}'{}'", all.empty() ? "" : ", ", group);
    }
    return UsageError(fmt::format(
        "The group ids provided in different places (directly using '--group', via "
        "'--consumer-property', or via '--consumer.config') do not match. Detected group ids: {}",
        all));
  }
  if (!groups.empty() && options.Has("partition")) {
    return UsageError("Options group and partition cannot be specified together.");
  }
  return groups.empty() ? "" : *groups.begin();
}

absl::StatusOr<client::Properties> ConsoleConsumerProperties(const Options& options) {
  ASSIGN_OR_RETURN(client::Properties properties,
                   ReadPropertiesOf(options, GivenName(options, kConsoleConsumerConfig), {}));
  client::Properties pairs;
  AddPairs(options.Texts(GivenName(options, kConsoleConsumerProperty)), pairs);
  ASSIGN_OR_RETURN(const std::string group, GroupOf(options, properties, pairs));
  for (const auto& [key, value] : pairs) properties[key] = value;

  const bool from_beginning = options.Has("from-beginning");
  const auto reset = properties.find("auto.offset.reset");
  if (reset == properties.end()) {
    properties["auto.offset.reset"] = from_beginning ? "earliest" : "latest";
  } else if (from_beginning && reset->second != "earliest") {
    return absl::InvalidArgumentError(
        fmt::format("Can't simultaneously specify --from-beginning and 'auto.offset.reset={}', "
                    "please remove one option",
                    reset->second));
  }
  properties["bootstrap.servers"] = *options.Text("bootstrap-server");
  properties.emplace("client.id", "console-consumer");
  if (const auto level = options.Text("isolation-level")) properties["isolation.level"] = *level;
  properties["group.id"] = group;
  if (group.empty()) {
    properties["group.id"] = fmt::format("console-consumer-{}", std::random_device()() % 100'000);
    properties.emplace("enable.auto.commit", "false");
  }
  return properties;
}

absl::StatusOr<int64_t> OffsetOf(const Options& options) {
  if (!options.Has("offset")) {
    return options.Has("from-beginning") ? records::kFromBeginning : records::kFromEnd;
  }
  const std::string text = *options.Text("offset");
  const std::string lower = absl::AsciiStrToLower(text);
  if (lower == "earliest") return records::kFromBeginning;
  if (lower == "latest") return records::kFromEnd;
  int64_t offset = -1;
  if (ParseNumber(text, offset) && offset >= 0) return offset;
  return UsageError(
      fmt::format("The provided offset value '{}' is incorrect. Valid values are "
                  "'earliest', 'latest', or a non-negative long.",
                  text));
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

absl::Status Subscribe(const Options& options, int64_t offset, records::Consumer& consumer) {
  if (!options.Has("partition")) return SubscribeFromOptions(options, consumer);
  const auto partition = static_cast<int32_t>(*options.Number("partition"));
  return consumer.Assign({{*options.Text("topic"), partition, offset}});
}

RecordPrinter::Limits LimitsOf(const Options& options, const std::atomic<int>& stopped) {
  RecordPrinter::Limits limits{.records = options.Number("max-messages").value_or(-1),
                               .is_over = [&stopped] { return stopped != 0; },
                               .out_descriptor = STDOUT_FILENO};
  const int64_t timeout_ms = options.Number("timeout-ms").value_or(-1);
  if (timeout_ms >= 0) limits.idle_timeout = std::chrono::milliseconds(timeout_ms);
  return limits;
}

// A record that cannot be formatted causes kDataLoss, unless --skip-message-on-error is given.
absl::Status Print(Invocation& invocation, const Options& options, Formatter& formatter,
                   RecordPrinter& printer) {
  return printer.Run([&](const records::Record& record, std::string& out) {
    const absl::Status status = formatter.Write(record, out);
    if (status.ok()) return status;
    if (!options.Has("skip-message-on-error")) return absl::DataLossError(status.message());
    LogError(invocation,
             absl::UnknownError(fmt::format("Error processing message, skipping this message: \n{}",
                                            std::string(status.message()))));
    return absl::OkStatus();
  });
}

// Logs the error that stopped the consumer, if any. Returns the exit code.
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

absl::StatusOr<int> Consume(Invocation& invocation, const Options& options) {
  RETURN_IF_ERROR(CheckConsoleConsumerOptions(options, invocation.out));
  ASSIGN_OR_RETURN(const client::Properties properties, ConsoleConsumerProperties(options));
  ASSIGN_OR_RETURN(const int64_t offset, OffsetOf(options));
  ASSIGN_OR_RETURN(const std::unique_ptr<Formatter> formatter, MakeFormatter(invocation, options));

  std::signal(SIGPIPE, SIG_IGN);  // With `| head`, still close the consumer cleanly.
  std::atomic<int> stopped = 0;
  const StopSignal stop([&stopped](int exit_code) { stopped = exit_code; });
  absl::StatusOr<std::unique_ptr<records::Consumer>> consumer =
      records::Consumer::Make(properties, invocation.network,
                              {[&](std::string_view line) { LogWarning(invocation, line); }, {}});
  if (!consumer.ok())
    return ReportConsumerError(invocation, absl::DataLossError(consumer.status().message()));
  RecordPrinter printer(**consumer, invocation.out, LimitsOf(options, stopped));
  absl::Status status = Subscribe(options, offset, **consumer);
  if (status.ok()) status = Print(invocation, options, *formatter, printer);
  const int code = ReportConsumerError(invocation, status);
  consumer->reset();  // Leaves the group.
  invocation.err << fmt::format("Processed a total of {} messages\n", printer.count());
  if (options.Has("enable-systest-events")) invocation.out << "shutdown_complete\n";
  return stopped != 0 ? stopped.load() : code;
}

}  // namespace

int RunKafkaConsoleConsumer(Invocation& invocation) {
  return RunWithOptions(invocation, kConsoleConsumerSyntax,
                        [&](const Options& options) { return Consume(invocation, options); });
}

}  // namespace garam::cli
