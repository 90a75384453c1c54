// kafka-verifiable-producer.
#include <fmt/format.h>

#include <algorithm>
#include <ostream>

#include "cli/kafka/commands.h"
#include "cli/kafka/perf/verifiable.h"
#include "client/verifiable/verifiable_sender.h"
#include "common/clock.h"
#include "common/saturated.h"

namespace garam::cli {
namespace {

constexpr Option kVerifiableProducerOptions[] = {
    {.name = "topic",
     .help = "The topic to write to.",
     .type = Option::Type::kText,
     .is_required = true},
    {.name = "bootstrap-server",
     .help = "The brokers to connect to, as host:port, separated by commas.",
     .type = Option::Type::kText,
     .is_required = true},
    {"max-messages", "How many records to write. The default, -1, sets no limit.",
     Option::Type::kInteger},
    {"throughput", "Records per second. The default, -1, sets no limit.", Option::Type::kInteger},
    {"acks", "0, 1 or -1, which is the default.", Option::Type::kInteger},
    {"message-create-time", "The first record's timestamp, in ms since 1970.", Option::Type::kLong},
    {"value-prefix", "A number that each value begins with, before a dot.", Option::Type::kInteger},
    {"repeating-keys", "Use the keys 0, 1 and so on, and start again after this many.",
     Option::Type::kInteger},
    {"command-config", "A properties file with the producer's configuration.", Option::Type::kText},
    {"producer.config", "The old name of --command-config.", Option::Type::kText},
};
constexpr SubcommandSyntax kVerifiableProducerSyntax{
    .program = "verifiable-producer",
    .summary = "Writes increasing numbers to a topic, and prints the result of each send as JSON.",
    .options = kVerifiableProducerOptions,
    .subcommands = {},
    .help_code = 1};

// A batch of this many records stays below the default batch.size of Kafka's producer.
constexpr int64_t kVerifiableRecordsPerSend = 400;

absl::StatusOr<client::Properties> VerifiableProducerProperties(const Options& options,
                                                                std::ostream& out) {
  const int64_t acks = options.Number("acks").value_or(-1);
  if (acks < -1 || acks > 1) {
    return UsageError(
        fmt::format("argument --acks: invalid choice: '{}' (choose from {{0,1,-1}})", acks));
  }
  if (options.Number("message-create-time").value_or(-1) < -1) {
    return UsageError("argument --message-create-time: a timestamp must not be negative");
  }
  // The file overrides the command line, as in Kafka's command.
  ASSIGN_OR_RETURN(client::Properties properties,
                   VerifiableProperties(options, "producer.config", out));
  properties.emplace("bootstrap.servers", *options.Text("bootstrap-server"));
  properties.emplace("acks", std::to_string(acks));
  properties.emplace("client.id", "producer-1");
  return properties;
}

std::vector<client::VerifiableSender::Record> NumberedRecords(const Options& options, int64_t first,
                                                              int64_t end) {
  const std::optional<int64_t> keys = options.Number("repeating-keys");
  const std::optional<int64_t> prefix = options.Number("value-prefix");
  std::vector<client::VerifiableSender::Record> records;
  for (int64_t number = first; number < end; ++number) {
    client::VerifiableSender::Record& record = records.emplace_back();
    if (keys) record.key = std::to_string(*keys > 0 ? number % *keys : number);
    record.value = prefix ? fmt::format("{}.{}", *prefix, number) : std::to_string(number);
  }
  return records;
}

void PrintSendResult(const client::VerifiableSender::Record& record, const std::string& topic,
                     std::ostream& out) {
  boost::json::object fields{
      {"key", JsonStringOrNull(record.key)}, {"value", record.value}, {"topic", topic}};
  if (record.status.ok()) {
    fields["partition"] = record.partition;
    fields["offset"] = record.offset;
    PrintEvent(out, "producer_send_success", fields);
    return;
  }
  const std::string name = client::ExceptionName(record.status);
  fields["exception"] = "class " + (name.empty() ? "org.apache.kafka.common.KafkaException" : name);
  fields["message"] = std::string(record.status.message());
  PrintEvent(out, "producer_send_error", fields);
}

void PrintToolData(int64_t sent, int64_t acknowledged, int64_t target_throughput,
                   int64_t elapsed_ms, std::ostream& out) {
  std::string event = SerializeEvent(
      "tool_data",
      {{"sent", sent}, {"acked", acknowledged}, {"target_throughput", target_throughput}});
  // Boost.JSON can write a double only with an exponent (1.5E2); Kafka's tool writes 150.0.
  const double seconds = static_cast<double>(std::max<int64_t>(1, elapsed_ms)) / 1000;
  event.insert(event.size() - 1, fmt::format(R"(,"avg_throughput":{:.3f})",
                                             static_cast<double>(acknowledged) / seconds));
  out << event + "\n" << std::flush;
}

absl::Status ProduceVerifiably(Invocation& invocation, const Options& options,
                               const std::atomic<int>& signal_code) {
  using client::milliseconds;
  std::ostream& out = invocation.out;
  client::Network& network = invocation.network;
  const std::string topic = *options.Text("topic");
  ASSIGN_OR_RETURN(const auto properties, VerifiableProducerProperties(options, out));
  const client::VerifiableSender::Events events{
      [&](std::string_view line) { LogWarning(invocation, line); },
      [&] { return signal_code != 0 || !out; }};
  ASSIGN_OR_RETURN(const auto sender,
                   client::VerifiableSender::Make(properties, topic, network, events));
  const int64_t limit = options.Number("max-messages").value_or(-1);
  const int64_t throughput = options.Number("throughput").value_or(-1);
  const int64_t create_time = options.Number("message-create-time").value_or(-1);
  const auto elapsed_ms = [&, begin = network.Now()] {
    return std::chrono::duration_cast<milliseconds>(network.Now() - begin).count();
  };
  PrintEvent(out, "startup_complete");
  int64_t sent = 0;
  int64_t acknowledged = 0;
  while ((limit < 0 || sent < limit) && !events.is_stopping()) {
    int64_t end = std::min(sent + kVerifiableRecordsPerSend, limit < 0 ? INT64_MAX : limit);
    if (throughput >= 0) {
      const double due = static_cast<double>(elapsed_ms()) * static_cast<double>(throughput) / 1000;
      end = std::min(end, static_cast<int64_t>(due) + 1);
    }
    if (end <= sent) {
      network.Pause(milliseconds(5));
      continue;
    }
    std::vector<client::VerifiableSender::Record> records = NumberedRecords(options, sent, end);
    sender->Send(records, create_time < 0
                              ? SystemClock().WallMs()
                              : SaturatedSum(create_time, sent == 0 ? 0 : elapsed_ms()));
    for (const auto& record : records) {
      PrintSendResult(record, topic, out);
      if (record.status.ok()) ++acknowledged;
    }
    sent = end;
  }
  PrintEvent(out, "shutdown_complete");
  PrintToolData(sent, acknowledged, throughput, elapsed_ms(), out);
  return absl::OkStatus();
}

}  // namespace

int RunKafkaVerifiableProducer(Invocation& invocation) {
  return RunVerifiable(invocation, kVerifiableProducerSyntax, ProduceVerifiably);
}

}  // namespace garam::cli
