// kafka-console-producer.
#include <fmt/format.h>
#include <unistd.h>

#include <functional>
#include <istream>
#include <ostream>

#include "cli/kafka/commands.h"
#include "cli/kafka/records/console_properties.h"
#include "cli/shared/flush_on_signal.h"
#include "cli/shared/record_lines.h"
#include "client/producer/producer.h"
#include "common/mutex.h"
#include "common/status.h"

namespace garam::cli {
namespace {

using Type = Option::Type;

constexpr std::string_view kReaderProperties =
    "A line reader property, as key=value: parse.key, key.separator (a tab by default), "
    "parse.headers, headers.delimiter, headers.separator, headers.key.separator, null.marker or "
    "ignore.error. With parse.key=true and parse.headers=true, a line is "
    "\"h1:v1,h2:v2<tab>key<tab>value\".";

constexpr Option kConsoleProducerOptions[] = {
    {"topic", "REQUIRED: The topic to write to.", Type::kText, "topic"},
    {"bootstrap-server", "REQUIRED: The brokers to connect to, as host:port, separated by commas.",
     Type::kText, "server to connect to"},
    {"sync", "Wait for the acknowledgement of each record before sending the next."},
    {.name = "compression-codec",
     .help = "'none', 'gzip', 'snappy', 'lz4' or 'zstd'. Without a value, 'gzip'.",
     .type = Type::kText,
     .value = "compression-codec",
     .is_value_optional = true},
    {"batch-size", "The size of a batch in bytes (batch.size).", Type::kInteger, "size"},
    {"message-send-max-retries", "How many times to retry a failed send (retries).", Type::kInteger,
     "count"},
    {"retry-backoff-ms", "How long to wait before a retry (retry.backoff.ms).", Type::kLong, "ms"},
    {"timeout", "How long to wait for more records to fill a batch (linger.ms).", Type::kLong,
     "timeout_ms"},
    {"request-required-acks", "The producer's acks: 'all', '1' or '0'.", Type::kText,
     "request required acks"},
    {"request-timeout-ms", "How long to wait for a response (request.timeout.ms).", Type::kInteger,
     "request timeout ms"},
    {"metadata-expiry-ms", "How often to refresh the metadata (metadata.max.age.ms).", Type::kLong,
     "metadata expiration interval"},
    {"max-block-ms", "How long to wait for a topic that does not exist (max.block.ms).",
     Type::kLong, "max block on send"},
    {"max-memory-bytes", "The memory for unsent records, in bytes (buffer.memory).", Type::kLong,
     "total memory in bytes"},
    {"max-partition-memory-bytes", "(DEPRECATED) Use --batch-size.", Type::kInteger,
     "memory in bytes per partition"},
    {"line-reader", "The line reader class. Only Kafka's LineMessageReader is built in.",
     Type::kText, "reader_class"},
    {"socket-buffer-size", "The size of the socket's send buffer (send.buffer.bytes).",
     Type::kInteger, "size"},
    {"property", "(DEPRECATED) Use --reader-property.", Type::kText, "prop", true},
    {"reader-property", kReaderProperties, Type::kText, "prop", true},
    {"reader-config", "A properties file with line reader properties.", Type::kText, "config file"},
    {"producer-property", "(DEPRECATED) Use --command-property.", Type::kText, "producer_prop",
     true},
    {"command-property", "A producer property, as key=value.", Type::kText, "producer_prop", true},
    {"producer.config", "(DEPRECATED) Use --command-config.", Type::kText, "config file"},
    {"command-config", "A properties file with the producer's configuration.", Type::kText,
     "config file"},
};
constexpr Syntax kConsoleProducerSyntax{
    .summary = "This tool helps to read data from standard input and publish it to Kafka.",
    .options = kConsoleProducerOptions,
    .explains_unknown = true};

constexpr Renamed kConsoleProducerConfig{"producer.config", "command-config"};
constexpr Renamed kConsoleProducerProperty{"producer-property", "command-property"};
constexpr Renamed kReaderProperty{"property", "reader-property"};

// Options that set a producer property, and the name of that property.
constexpr std::pair<std::string_view, std::string_view> kSettings[] = {
    {"timeout", "linger.ms"},
    {"request-required-acks", "acks"},
    {"request-timeout-ms", "request.timeout.ms"},
    {"message-send-max-retries", "retries"},
    {"retry-backoff-ms", "retry.backoff.ms"},
    {"socket-buffer-size", "send.buffer.bytes"},
    {"max-memory-bytes", "buffer.memory"},
    {"batch-size", "batch.size"},
    {"max-partition-memory-bytes", "batch.size"},
    {"metadata-expiry-ms", "metadata.max.age.ms"},
    {"max-block-ms", "max.block.ms"},
};

absl::Status CheckConsoleProducerOptions(const Options& options, std::ostream& out) {
  if (!options.Has("topic")) return UsageError("Missing required argument \"[topic]\"");
  for (const Renamed& renamed :
       {kConsoleProducerConfig, kConsoleProducerProperty, kReaderProperty}) {
    RETURN_IF_ERROR(CheckNotTogether(options, renamed.name, renamed.old_name));
  }
  for (const Renamed& renamed :
       {kConsoleProducerProperty, kConsoleProducerConfig, kReaderProperty}) {
    if (!options.Has(renamed.old_name)) continue;
    out << fmt::format(
        "Warning: --{} is deprecated and will be removed in a future version. Use --{} instead.\n",
        renamed.old_name, renamed.name);
  }
  if (options.Has("max-partition-memory-bytes")) {
    out << "Warning: --max-partition-memory-bytes is deprecated and will be removed in Apache "
           "Kafka 5.0. Use --batch-size instead.\n";
  }
  RETURN_IF_ERROR(options.Check({"bootstrap-server"}));
  RETURN_IF_ERROR(CheckAddresses(options));
  return options.Check();
}

absl::StatusOr<LineParser> MakeParser(const Options& options) {
  const std::string reader = options.Text("line-reader").value_or("LineMessageReader");
  if (!reader.ends_with("LineMessageReader")) {
    return absl::InvalidArgumentError(
        fmt::format("{} is not available: this command cannot load Java classes. Only "
                    "org.apache.kafka.tools.LineMessageReader is built in.",
                    reader));
  }
  ASSIGN_OR_RETURN(const client::Properties properties,
                   ReadPropertiesOf(options, "reader-config", GivenName(options, kReaderProperty)));
  return LineParser::Make(properties);
}

absl::StatusOr<client::Properties> ConsoleProducerProperties(const Options& options) {
  ASSIGN_OR_RETURN(client::Properties properties,
                   ReadPropertiesOf(options, GivenName(options, kConsoleProducerConfig),
                                    GivenName(options, kConsoleProducerProperty)));
  properties["bootstrap.servers"] = *options.Text("bootstrap-server");
  properties.emplace("client.id", "console-producer");
  if (options.Has("compression-codec")) {
    properties["compression.type"] = options.Text("compression-codec").value_or("gzip");
  }
  for (const auto& [option, setting] : kSettings) {
    if (const auto value = options.Text(option)) properties[std::string(setting)] = *value;
  }
  return properties;
}

std::string SizeText(const std::optional<size_t>& bytes) {
  return bytes ? fmt::format("{} bytes", *bytes) : "null";
}

void LogFailure(Invocation& invocation, const std::string& topic,
                const producer::Delivery& delivery) {
  LogError(invocation, absl::UnknownError(fmt::format(
                           "Error when sending message to topic {} with key: {}, value: {} with "
                           "error:\n{}",
                           topic, SizeText(delivery.key_bytes), SizeText(delivery.value_bytes),
                           ErrorText(delivery.status))));
}

// Sends each input line. Flushes the records already sent even if a later line fails.
absl::Status SendLines(Invocation& invocation, LineParser& parser, producer::Producer& producer,
                       const std::function<absl::Status(const client::Record&)>& send) {
  const bool prompts = isatty(STDIN_FILENO) != 0 && isatty(STDOUT_FILENO) != 0;
  LineSplitter lines(invocation.in);
  std::string line;
  absl::Status status;
  while (status.ok()) {
    if (prompts) invocation.out << ">" << std::flush;
    if (!lines.Next(line)) break;
    const absl::StatusOr<client::Record> record = parser.Parse(line);
    status = record.ok() ? send(*record) : record.status();
  }
  producer.Flush();
  status.Update(lines.status());
  return status;
}

absl::StatusOr<int> Produce(Invocation& invocation, const Options& options) {
  RETURN_IF_ERROR(CheckConsoleProducerOptions(options, invocation.out));
  ASSIGN_OR_RETURN(LineParser parser, MakeParser(options));
  ASSIGN_OR_RETURN(const client::Properties properties, ConsoleProducerProperties(options));
  const std::string topic = *options.Text("topic");
  const bool is_sync = options.Has("sync");

  std::unique_ptr<producer::Producer> producer;
  invocation.out.flush();
  invocation.err.tie(nullptr);  // Other threads log while this one writes prompts.
  Mutex err_mutex;
  const auto warn = [&](std::string_view line) {
    const MutexLock lock(err_mutex);
    LogWarning(invocation, line);
  };
  FlushOnSignal signal([&](producer::Totals totals) {
    const size_t lost = totals.undelivered();
    if (lost > 0) warn(fmt::format("{} records were not delivered.", lost));
  });
  absl::Status failed;  // With --sync the first error ends the command.
  producer::Producer::Events events;
  events.warn = warn;
  events.delivered = [&](const producer::Delivery& delivery) {
    if (delivery.status.ok()) return;
    if (is_sync) {
      failed = delivery.status;
    } else {
      const MutexLock lock(err_mutex);
      LogFailure(invocation, topic, delivery);
    }
  };
  ASSIGN_OR_RETURN(producer,
                   producer::Producer::Make(properties, topic, invocation.network, events));
  signal.Watch(*producer);
  const auto send = [&](const client::Record& record) {
    signal.Send(record);
    if (is_sync) producer->Flush();
    return failed.ok() ? absl::OkStatus() : absl::UnknownError(ErrorText(failed));
  };
  RETURN_IF_ERROR(SendLines(invocation, parser, *producer, send));
  return 0;
}

}  // namespace

int RunKafkaConsoleProducer(Invocation& invocation) {
  return RunWithOptions(invocation, kConsoleProducerSyntax,
                        [&](const Options& options) { return Produce(invocation, options); });
}

}  // namespace garam::cli
