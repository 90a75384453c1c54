// kafka-console-share-consumer.
#include <fmt/format.h>

#include <atomic>
#include <csignal>
#include <ostream>

#include "cli/kafka/commands.h"
#include "cli/kafka/records/console_consumers.h"
#include "cli/kafka/records/share_consumer_events.h"
#include "cli/shared/stop_signal.h"
#include "client/share/share_consumer.h"
#include "common/status.h"

namespace garam::cli {
namespace {

using client::AcknowledgeType;
using Type = Option::Type;

constexpr Option kConsoleShareOptions[] = {
    {"bootstrap-server", "REQUIRED: The brokers to connect to, as host:port, separated by commas.",
     Type::kText, "server to connect to"},
    {"topic", "REQUIRED: The topic to read.", Type::kText, "topic"},
    {"group", "The share group to join. The default is console-share-consumer.", Type::kText,
     "share group id"},
    {"release", "Release each record after printing it, so that it is delivered again."},
    {"reject", "Reject each record after printing it."},
    {"reject-message-on-error", "Reject a record that cannot be formatted, instead of exiting."},
    {"max-messages", "Exit after this many records.", Type::kInteger, "num_messages"},
    {"timeout-ms", "Exit if no record arrives for this many ms.", Type::kInteger, "timeout_ms"},
    {"command-config", "A properties file with the share consumer's configuration.", Type::kText,
     "config file"},
    {"command-property", "A share consumer property, as key=value.", Type::kText, "consumer_prop",
     true},
    {"consumer-config", "(DEPRECATED) Use --command-config.", Type::kText, "config file"},
    {"consumer-property", "(DEPRECATED) Use --command-property.", Type::kText, "consumer_prop",
     true},
    {"enable-systest-events", "Print shutdown_complete when the consumer has closed."},
};
constexpr auto kConsoleShareAllOptions = JoinOptions(kConsoleShareOptions, kFormatterOptions);
constexpr Syntax kConsoleShareSyntax{
    .summary =
        "This tool helps to read data from Kafka topics using share groups and outputs it to "
        "standard output.",
    .options = kConsoleShareAllOptions,
    .explains_unknown = true};

constexpr Renamed kConsoleShareConfig{"consumer-config", "command-config"};
// How often the stop conditions are checked while no records arrive.
constexpr std::chrono::milliseconds kConsoleSharePollTimeout{100};

absl::Status CheckConsoleShareOptions(const Options& options, std::ostream& out) {
  if (!options.Has("topic")) return UsageError("--topic is a required argument");
  RETURN_IF_ERROR(CheckRequired(options, {"bootstrap-server"}));
  if (options.Has("reject") && options.Has("release")) {
    return UsageError("At most one of --reject and --release may be specified.");
  }
  return CheckRenamedConsoleOptions(options, kConsoleShareConfig, out);
}

client::Record RecordToFormat(const client::ShareDelivery& delivery,
                              const client::ShareRecord& shared) {
  using TimestampType = client::Record::TimestampType;
  client::Record record{.topic = delivery.topic,
                        .partition = delivery.id.partition,
                        .offset = shared.offset,
                        .timestamp_type = shared.batch.log_append_time()
                                              ? TimestampType::kLogAppendTime
                                              : TimestampType::kCreateTime,
                        .timestamp_ms = TimestampOf(shared.batch, shared.fields),
                        .value = shared.fields.value,
                        .delivery_count = shared.delivery_count};
  if (shared.fields.has_key) record.key = shared.fields.key;
  for (const auto& [name, value] : shared.Headers()) record.headers.push_back({name, value});
  return record;
}

// Prints and acknowledges records until a limit is reached.
class SharePrinter {
 public:
  SharePrinter(Invocation& invocation, const Options& options, Formatter& formatter,
               RecordPrinter::Limits limits)
      : invocation_(invocation),
        formatter_(formatter),
        limits_(std::move(limits)),
        rejects_on_error_(options.Has("reject-message-on-error")) {
    if (options.Has("release")) type_ = AcknowledgeType::kRelease;
    if (options.Has("reject")) type_ = AcknowledgeType::kReject;
  }

  // The errors are those that ReportConsumerError takes.
  absl::Status Run(client::ShareConsumer& consumer) {
    for (auto idle_since = client::Time::clock::now(); WantsMore();) {
      ASSIGN_OR_RETURN(client::ShareDelivery* const delivery,
                       consumer.Poll(kConsoleSharePollTimeout));
      if (delivery == nullptr) {
        RETURN_IF_ERROR(limits_.CheckIdle(idle_since));
        continue;
      }
      RETURN_IF_ERROR(Print(*delivery));
      idle_since = client::Time::clock::now();
    }
    return absl::OkStatus();
  }

  int64_t count() const { return count_; }

 private:
  bool WantsMore() const {
    return !limits_.is_over() && (limits_.records == -1 || count_ < limits_.records);
  }

  absl::Status Print(client::ShareDelivery& delivery) {
    std::string text;
    absl::Status formatted;
    const absl::Status decoded = delivery.ForEach([&](const client::ShareRecord& record) {
      ++count_;
      formatted = Format(delivery, record, text);
      return formatted.ok() && WantsMore();
    });
    if (!(invocation_.out << text << std::flush)) {
      delivery.acknowledged.clear();  // Another member gets the records that were not printed.
      return absl::CancelledError();
    }
    if (!decoded.ok()) {
      return client::KafkaError(kafka::ErrorCode::kCorruptMessage, std::string(decoded.message()));
    }
    return formatted;
  }

  absl::Status Format(client::ShareDelivery& delivery, const client::ShareRecord& record,
                      std::string& text) {
    const absl::Status status = formatter_.Write(RecordToFormat(delivery, record), text);
    if (!status.ok()) {
      if (!rejects_on_error_) return absl::DataLossError(status.message());
      LogError(invocation_, absl::UnknownError(fmt::format(
                                "Error processing message, rejecting this message: \n{}",
                                std::string(status.message()))));
    }
    delivery.Acknowledge(record, status.ok() ? type_ : AcknowledgeType::kReject);
    return absl::OkStatus();
  }

  Invocation& invocation_;
  Formatter& formatter_;
  const RecordPrinter::Limits limits_;
  const bool rejects_on_error_;
  AcknowledgeType type_ = AcknowledgeType::kAccept;
  int64_t count_ = 0;
};

absl::StatusOr<int> ConsumeInShareGroup(Invocation& invocation, const Options& options) {
  RETURN_IF_ERROR(CheckConsoleShareOptions(options, invocation.out));
  ASSIGN_OR_RETURN(client::Properties properties,
                   ReadConsoleProperties(options, kConsoleShareConfig));
  properties.emplace("group.id", "console-share-consumer");
  properties.emplace("client.id", "console-share-consumer");
  properties["share.acknowledgement.mode"] = "explicit";
  ASSIGN_OR_RETURN(const std::unique_ptr<Formatter> formatter, MakeFormatter(invocation, options));
  auto settings = client::ShareConsumerSettingsOf(properties, invocation.network);
  if (!settings.ok()) {
    return ReportConsumerError(invocation, absl::DataLossError(settings.status().message()));
  }

  std::signal(SIGPIPE, SIG_IGN);  // With `| head`, still close the consumer cleanly.
  std::atomic<int> stopped = 0;
  const StopSignal stop([&stopped](int exit_code) { stopped = exit_code; });
  client::ShareConsumer consumer(
      *std::move(settings), {*options.Text("topic")}, invocation.network,
      LoggedShareEvents([&](std::string_view line) { LogWarning(invocation, line); }));
  SharePrinter printer(invocation, options, *formatter, LimitsOf(options, stopped));
  const int code = ReportConsumerError(invocation, printer.Run(consumer));
  if (!consumer.Close()) {
    LogWarning(invocation, "Timed out while closing. The last records may be delivered again.");
  }
  ReportProcessed(invocation, options, printer.count());
  return stopped != 0 ? stopped.load() : code;
}

}  // namespace

int RunKafkaConsoleShareConsumer(Invocation& invocation) {
  return RunWithOptions(invocation, kConsoleShareSyntax, [&](const Options& options) {
    return ConsumeInShareGroup(invocation, options);
  });
}

}  // namespace garam::cli
