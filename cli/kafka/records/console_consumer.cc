// kafka-console-consumer.
#include <fmt/format.h>

#include <atomic>
#include <csignal>
#include <ostream>
#include <random>

#include "absl/strings/ascii.h"
#include "cli/kafka/commands.h"
#include "cli/kafka/records/console_consumers.h"
#include "cli/kafka/records/console_properties.h"
#include "cli/shared/record_printer.h"
#include "cli/shared/stop_signal.h"
#include "client/rdkafka/consumer.h"
#include "common/status.h"
#include "common/text/numbers.h"

namespace garam::cli {
namespace {

using Type = Option::Type;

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
    {"from-beginning", "Start at the earliest record if the group has no committed offset."},
    {"max-messages", "Exit after this many records.", Type::kInteger, "num_messages"},
    {"timeout-ms", "Exit if no record arrives for this many ms.", Type::kLong, "timeout_ms"},
    {"skip-message-on-error", "Skip a record that cannot be formatted, instead of exiting."},
    {"bootstrap-server", "REQUIRED: The brokers to connect to, as host:port, separated by commas.",
     Type::kText, "server to connect to"},
    {"enable-systest-events", "Print shutdown_complete when the consumer has closed."},
    {"isolation-level", "'read_committed' omits the records of open and aborted transactions.",
     Type::kText, "level"},
    {"group", "The consumer group to join.", Type::kText, "consumer group id"},
};
constexpr auto kConsoleConsumerAllOptions = JoinOptions(kConsoleConsumerOptions, kFormatterOptions);
constexpr Syntax kConsoleConsumerSyntax{
    .summary = "This tool helps to read data from Kafka topics and outputs it to standard output.",
    .options = kConsoleConsumerAllOptions,
    .explains_unknown = true};

constexpr Renamed kConsoleConsumerConfig{"consumer.config", "command-config"};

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
  return CheckRenamedConsoleOptions(options, kConsoleConsumerConfig, out);
}

absl::StatusOr<client::Properties> ConsoleConsumerProperties(const Options& options) {
  ASSIGN_OR_RETURN(client::Properties properties,
                   ReadConsoleProperties(options, kConsoleConsumerConfig));
  if (properties.contains("group.id") && options.Has("partition")) {
    return UsageError("Options group and partition cannot be specified together.");
  }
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
  properties.emplace("client.id", "console-consumer");
  if (const auto level = options.Text("isolation-level")) properties["isolation.level"] = *level;
  if (properties["group.id"].empty()) {
    properties["group.id"] = fmt::format("console-consumer-{}", std::random_device()() % 100'000);
    properties.emplace("enable.auto.commit", "false");
  }
  return properties;
}

absl::StatusOr<int64_t> OffsetOf(const Options& options) {
  if (!options.Has("offset")) {
    return options.Has("from-beginning") ? rdkafka::kFromBeginning : rdkafka::kFromEnd;
  }
  const std::string text = *options.Text("offset");
  const std::string lower = absl::AsciiStrToLower(text);
  if (lower == "earliest") return rdkafka::kFromBeginning;
  if (lower == "latest") return rdkafka::kFromEnd;
  int64_t offset = -1;
  if (ParseNumber(text, offset) && offset >= 0) return offset;
  return UsageError(
      fmt::format("The provided offset value '{}' is incorrect. Valid values are "
                  "'earliest', 'latest', or a non-negative long.",
                  text));
}

absl::Status Subscribe(const Options& options, int64_t offset, rdkafka::Consumer& consumer) {
  if (!options.Has("partition")) return SubscribeFromOptions(options, consumer);
  const auto partition = static_cast<int32_t>(*options.Number("partition"));
  return consumer.Assign({{*options.Text("topic"), partition, offset}});
}

// A record that cannot be formatted causes kDataLoss, unless --skip-message-on-error is given.
absl::Status Print(Invocation& invocation, const Options& options, Formatter& formatter,
                   RecordPrinter& printer) {
  return printer.Run([&](const client::Record& record, std::string& out) {
    const absl::Status status = formatter.Write(record, out);
    if (status.ok()) return status;
    if (!options.Has("skip-message-on-error")) return absl::DataLossError(status.message());
    printer.Print();  // The records before this one are committed even if standard error blocks.
    LogError(invocation,
             absl::UnknownError(fmt::format("Error processing message, skipping this message: \n{}",
                                            std::string(status.message()))));
    return absl::OkStatus();
  });
}

absl::StatusOr<int> Consume(Invocation& invocation, const Options& options) {
  RETURN_IF_ERROR(CheckConsoleConsumerOptions(options, invocation.out));
  ASSIGN_OR_RETURN(const client::Properties properties, ConsoleConsumerProperties(options));
  ASSIGN_OR_RETURN(const int64_t offset, OffsetOf(options));
  ASSIGN_OR_RETURN(const std::unique_ptr<Formatter> formatter, MakeFormatter(invocation, options));

  std::signal(SIGPIPE, SIG_IGN);  // With `| head`, still close the consumer cleanly.
  std::atomic<int> stopped = 0;
  const StopSignal stop([&stopped](int exit_code) { stopped = exit_code; });
  absl::StatusOr<std::unique_ptr<rdkafka::Consumer>> consumer =
      rdkafka::Consumer::Make(properties, invocation.network,
                              {[&](std::string_view line) { LogWarning(invocation, line); }, {}});
  if (!consumer.ok())
    return ReportConsumerError(invocation, absl::DataLossError(consumer.status().message()));
  RecordPrinter printer(**consumer, invocation.out, LimitsOf(options, stopped));
  absl::Status status = Subscribe(options, offset, **consumer);
  if (status.ok()) status = Print(invocation, options, *formatter, printer);
  const int code = ReportConsumerError(invocation, status);
  consumer->reset();  // Leaves the group.
  ReportProcessed(invocation, options, printer.count());
  return stopped != 0 ? stopped.load() : code;
}

}  // namespace

int RunKafkaConsoleConsumer(Invocation& invocation) {
  return RunWithOptions(invocation, kConsoleConsumerSyntax,
                        [&](const Options& options) { return Consume(invocation, options); });
}

}  // namespace garam::cli
