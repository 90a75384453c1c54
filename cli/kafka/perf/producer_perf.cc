// kafka-producer-perf-test.
#include <fmt/format.h>

#include <chrono>
#include <cstring>
#include <filesystem>
#include <map>
#include <ostream>
#include <random>
#include <span>
#include <thread>

#include "absl/strings/numbers.h"
#include "cli/kafka/commands.h"
#include "cli/kafka/perf/perf_stats.h"
#include "cli/kafka/records/console_properties.h"
#include "cli/shared/old_options.h"
#include "client/core/errors.h"
#include "client/producer/producer.h"
#include "common/clock.h"
#include "common/status.h"
#include "common/text/text_file.h"

namespace garam::cli {
namespace {

using std::chrono::milliseconds;
using Type = Option::Type;

constexpr Option kProducerPerfOptions[] = {
    {"bootstrap-server", "The brokers to connect to, as host:port, separated by commas.",
     Type::kText},
    {.name = "topic", .help = "The topic to write to.", .type = Type::kText, .is_required = true},
    {.name = "num-records",
     .help = "How many records to send.",
     .type = Type::kLong,
     .is_required = true},
    {"payload-delimiter",
     "The delimiter between the values in --payload-file. The default is a newline.", Type::kText},
    {.name = "throughput",
     .help = "The maximum records per second; -1 sets no limit.",
     .type = Type::kText,
     .is_required = true},
    {.name = "producer-props",
     .help = "(DEPRECATED) Use --command-property.",
     .type = Type::kText,
     .is_repeatable = true,
     .takes_several = true},
    {.name = "command-property",
     .help = "Producer properties, for example linger.ms=10 batch.size=32768.",
     .type = Type::kText,
     .is_repeatable = true,
     .takes_several = true},
    {"producer.config", "(DEPRECATED) Use --command-config.", Type::kText},
    {"command-config", "A properties file with the producer's configuration.", Type::kText},
    {"print-metrics", "No effect: only Kafka's Java client has these metrics."},
    {"transactional-id", "Send in transactions with this transactional ID.", Type::kText},
    {"transaction-duration-ms", "Commit each transaction after this many ms. The default is 3000.",
     Type::kLong},
    {"warmup-records",
     "The number of warm-up records. The records after them get a separate steady-state summary.",
     Type::kLong},
    {"reporting-interval", "The interval between progress lines, in ms. The default is 5000.",
     Type::kLong},
    {"record-key-range", "The number of distinct keys.", Type::kInteger},
    {"key-distribution", "How keys are chosen: range (round robin), random or none.", Type::kText},
    {"random-seed", "The seed for random keys and values. The default is 0.", Type::kLong},
    {"record-size", "The size of each value in bytes.", Type::kInteger},
    {"payload-file", "Choose values at random from this file.", Type::kText},
    {"payload-monotonic", "Values are 0, 1, 2 and so on."},
};
constexpr SubcommandSyntax kProducerPerfSyntax{
    .program = "kafka-producer-perf-test",
    .summary =
        "This tool is used to verify the producer performance. With --transactional-id, "
        "--transaction-duration-ms or a transactional.id it sends in transactions.",
    .options = kProducerPerfOptions,
    .subcommands = {},
    .needs_address = false,
    .help_code = 1};

constexpr std::string_view kPayloads[] = {"record-size", "payload-file", "payload-monotonic"};
constexpr Renamed kProducerPerfConfig{"producer.config", "command-config"};
constexpr Renamed kProducerPerfProperty{"producer-props", "command-property"};

absl::Status CheckPayload(const Options& options) {
  std::string_view given;
  for (const std::string_view name : kPayloads) {
    if (!options.Has(name)) continue;
    if (!given.empty()) {
      return UsageError(fmt::format("argument --{}: not allowed with argument --{}", name, given));
    }
    given = name;
  }
  if (!given.empty()) return absl::OkStatus();
  return UsageError(
      "one of the arguments --record-size --payload-file --payload-monotonic is required");
}

absl::Status CheckNumbers(const Options& options) {
  const int64_t records = *options.Number("num-records");
  if (records <= 0) return UsageError("--num-records should be greater than zero.");
  if (options.Number("warmup-records").value_or(0) >= records) {
    return UsageError(
        "The value for --warmup-records must be strictly fewer than the number of records in the "
        "test, --num-records.");
  }
  for (const std::string_view name :
       {"record-size", "transaction-duration-ms", "reporting-interval", "record-key-range"}) {
    if (options.Number(name).value_or(1) <= 0) {
      return UsageError(fmt::format("--{} should be greater than zero.", name));
    }
  }
  const std::string keys = options.Text("key-distribution").value_or("none");
  if (keys != "none" && keys != "range" && keys != "random") {
    return UsageError(fmt::format(
        "argument --key-distribution: invalid choice: '{}' (choose from {{none,range,random}})",
        keys));
  }
  if (keys != "none" && !options.Has("record-key-range")) {
    return UsageError(
        "--record-key-range is required when --key-distribution is 'range' or 'random'.");
  }
  if (keys == "none" && options.Has("record-key-range")) {
    return UsageError(
        "--key-distribution must be 'range' or 'random' when --record-key-range is specified.");
  }
  return absl::OkStatus();
}

absl::Status CheckProducerPerfOptions(const Options& options, std::ostream& out) {
  RETURN_IF_ERROR(CheckPayload(options));
  RETURN_IF_ERROR(CheckNumbers(options));
  const bool has_settings =
      options.Has("bootstrap-server") || options.Has(kProducerPerfProperty.name) ||
      options.Has(kProducerPerfProperty.old_name) || options.Has(kProducerPerfConfig.name) ||
      options.Has(kProducerPerfConfig.old_name);
  if (!has_settings) {
    return UsageError(
        "At least one of --bootstrap-server, --command-property, --producer-props, "
        "--producer.config or --command-config must be specified.");
  }
  for (const Renamed& renamed : {kProducerPerfProperty, kProducerPerfConfig}) {
    if (!options.Has(renamed.old_name)) continue;
    if (options.Has(renamed.name)) {
      return UsageError(fmt::format("--{} and --{} cannot be specified together.", renamed.name,
                                    renamed.old_name));
    }
    PrintDeprecatedOption(renamed.old_name, renamed.name, out);
  }
  return absl::OkStatus();
}

absl::StatusOr<client::Properties> ProducerPerfProperties(const Options& options) {
  ASSIGN_OR_RETURN(client::Properties properties,
                   ReadPropertiesOf(options, GivenName(options, kProducerPerfConfig),
                                    GivenName(options, kProducerPerfProperty)));
  if (const auto servers = options.Text("bootstrap-server")) {
    properties["bootstrap.servers"] = *servers;
  }
  properties.emplace("client.id", "perf-producer-client");
  if (const auto id = options.Text("transactional-id")) properties["transactional.id"] = *id;
  if (options.Has("transaction-duration-ms")) {
    std::random_device random;
    properties.emplace("transactional.id",
                       fmt::format("performance-producer-{:08x}{:08x}", random(), random()));
  }
  return properties;
}

// Eight random letters, from a step of the SplitMix64 generator.
uint64_t NextLetters(uint64_t& state) {
  uint64_t bits = state += 0x9e37'79b9'7f4a'7c15;
  bits = (bits ^ (bits >> 30)) * 0xbf58'476d'1ce4'e5b9;
  bits = (bits ^ (bits >> 27)) * 0x94d0'49bb'1331'11eb;
  bits ^= bits >> 31;
  // Each byte b becomes 'A' + b * 26 / 256. A product needs 16 bits, so there are two halves.
  constexpr uint64_t kEvenBytes = 0x00ff'00ff'00ff'00ff;
  const uint64_t even = ((bits & kEvenBytes) * 26 >> 8) & kEvenBytes;
  const uint64_t odd = (((bits >> 8) & kEvenBytes) * 26) & ~kEvenBytes;
  return (even | odd) + 'A' * uint64_t{0x0101'0101'0101'0101};
}

// Generates the keys and values. The same seed gives the same records.
class Payload {
 public:
  static absl::StatusOr<Payload> Make(const Options& options, std::ostream& out) {
    Payload payload;
    payload.random_.seed(static_cast<uint64_t>(options.Number("random-seed").value_or(0)));
    payload.value_.resize(static_cast<size_t>(options.Number("record-size").value_or(0)));
    payload.keys_ = options.Number("record-key-range").value_or(0);
    payload.is_key_random_ = options.Text("key-distribution") == "random";
    if (const auto file = options.Text("payload-file")) {
      out << "Reading payloads from: " << std::filesystem::absolute(*file).string() << "\n";
      ASSIGN_OR_RETURN(const std::string bytes, ReadFileBytes(*file));
      const std::string delimiter = options.Text("payload-delimiter").value_or("\\n");
      payload.Split(bytes, delimiter == "\\n" ? "\n" : delimiter);
      if (payload.lines_.empty()) {
        return absl::InvalidArgumentError("File does not exist or empty file provided.");
      }
      out << "Number of records read: " << payload.lines_.size() << "\n";
    }
    return payload;
  }

  // The record's key and value are valid until the next call.
  client::Record Next(int64_t number) {
    client::Record record;
    if (keys_ > 0) {
      const auto count = static_cast<uint64_t>(keys_);
      key_ = std::to_string((is_key_random_ ? random_() : static_cast<uint64_t>(number)) % count);
      record.key = key_;
    }
    if (!lines_.empty()) {
      record.value = lines_[random_() % lines_.size()];
    } else if (value_.empty()) {
      number_ = std::to_string(number);
      record.value = number_;
    } else {
      Fill();
      record.value = value_;
    }
    return record;
  }

 private:
  Payload() = default;

  void Split(const std::string& bytes, const std::string& delimiter) {
    for (size_t at = 0; at < bytes.size();) {
      const size_t end = delimiter.empty() ? bytes.npos : bytes.find(delimiter, at);
      lines_.push_back(bytes.substr(at, end == bytes.npos ? end : end - at));
      at = end == bytes.npos ? end : end + delimiter.size();
    }
  }

  // Fills value_ with the letters A to Z. random_ is too slow to supply every byte.
  void Fill() {
    uint64_t state = random_();
    std::span<char> rest = value_;
    for (; rest.size() >= sizeof(uint64_t); rest = rest.subspan(sizeof(uint64_t))) {
      const uint64_t letters = NextLetters(state);
      std::memcpy(rest.data(), &letters, sizeof(letters));
    }
    const uint64_t letters = NextLetters(state);
    std::memcpy(rest.data(), &letters, rest.size());
  }

  std::mt19937_64 random_;
  std::string value_;
  std::vector<std::string> lines_;
  std::string number_;
  std::string key_;
  int64_t keys_ = 0;
  bool is_key_random_ = false;
};

int64_t MillisecondsOf(MonoTime time) {
  return std::chrono::duration_cast<milliseconds>(time.time_since_epoch()).count();
}

// Collects and prints the statistics of the delivery reports.
class Report {
 public:
  Report(Invocation& invocation, const Options& options)
      : invocation_(invocation),
        records_(*options.Number("num-records")),
        warmup_(options.Number("warmup-records").value_or(0)),
        interval_ms_(options.Number("reporting-interval").value_or(5000)),
        all_(records_, interval_ms_, false, MillisecondsOf(SystemClock().Mono())) {
    if (warmup_ > 0) {
      invocation.out << fmt::format(
          "Warmup first {} records. Steady state results will print after the complete test "
          "summary.\n",
          warmup_);
    }
  }

  void Add(const producer::Delivery& delivery) {
    if (!delivery.status.ok()) {
      Failure& failure = failures_[client::CodeOf(delivery.status)];
      if (++failure.count > 1) return;
      failure.first = delivery.status;
      LogError(invocation_, delivery.status);
      return;
    }
    const int64_t now = MillisecondsOf(delivery.reported);
    const int64_t latency =
        std::chrono::duration_cast<milliseconds>(delivery.reported - delivery.sent).count();
    const size_t bytes = delivery.value_bytes.value_or(0);
    if (warmup_ > 0 && !steady_ && ++delivered_ > warmup_) {
      steady_.emplace(records_ - warmup_, interval_ms_, true, now);
      all_.Silence();
    }
    Print(all_.Record(latency, bytes, now));
    if (steady_) Print(steady_->Record(latency, bytes, now));
  }

  void PrintTotal() {
    const int64_t now = MillisecondsOf(SystemClock().Mono());
    Print(all_.Total(now));
    if (steady_) Print(steady_->Total(now));
    for (const auto& [code, failure] : failures_) {
      LogWarning(invocation_, fmt::format("{} records were not delivered: {}", failure.count,
                                          ErrorText(failure.first)));
    }
  }

 private:
  struct Failure {
    absl::Status first;  // The messages of one error code may differ from record to record.
    int64_t count = 0;
  };

  void Print(const std::string& text) {
    if (!text.empty()) invocation_.out << text << std::flush;
  }

  Invocation& invocation_;
  const int64_t records_;
  const int64_t warmup_;
  const int64_t interval_ms_;
  ProducerStats all_;
  std::optional<ProducerStats> steady_;
  int64_t delivered_ = 0;
  std::map<kafka::ErrorCode, Failure> failures_;
};

// Sends `count` records at no more than `throughput` per second. Uses transactions if `commit_ms`
// is positive.
absl::Status SendAll(producer::Producer& producer, Payload& payload, int64_t count,
                     double throughput, int64_t commit_ms) {
  using std::chrono::steady_clock;
  const auto begin = steady_clock::now();
  auto transaction = begin;
  bool is_open = false;
  for (int64_t i = 0; i < count; ++i) {
    if (commit_ms > 0 && !std::exchange(is_open, true)) {
      RETURN_IF_ERROR(producer.BeginTransaction());
      transaction = steady_clock::now();
    }
    producer.Send(payload.Next(i));
    if (is_open && steady_clock::now() - transaction >= milliseconds(commit_ms)) {
      RETURN_IF_ERROR(producer.CommitTransaction());
      is_open = false;
    }
    if (throughput > 0) {
      const std::chrono::duration<double> due(static_cast<double>(i + 1) / throughput);
      std::this_thread::sleep_until(begin +
                                    std::chrono::duration_cast<steady_clock::duration>(due));
    }
  }
  return is_open ? producer.CommitTransaction() : absl::OkStatus();
}

// In records per second. A negative value means no limit.
absl::StatusOr<double> ThroughputOf(const Options& options) {
  const std::string text = *options.Text("throughput");
  double throughput = 0;
  if (!absl::SimpleAtod(text, &throughput)) {
    return UsageError(fmt::format(
        "argument --throughput: could not convert '{}' to Double (For input string: \"{}\")", text,
        text));
  }
  if (throughput != 0) return throughput;
  return UsageError("argument --throughput: with 0 no record would be sent; -1 sets no limit");
}

absl::StatusOr<int> MeasureProducer(Invocation& invocation, const Options& options) {
  ASSIGN_OR_RETURN(const double throughput, ThroughputOf(options));
  RETURN_IF_ERROR(CheckProducerPerfOptions(options, invocation.out));
  ASSIGN_OR_RETURN(Payload payload, Payload::Make(options, invocation.out));
  ASSIGN_OR_RETURN(const client::Properties properties, ProducerPerfProperties(options));
  Report report(invocation, options);
  producer::Producer::Events events;
  events.warn = [&](std::string_view line) { LogWarning(invocation, line); };
  events.delivered = [&](const producer::Delivery& delivery) { report.Add(delivery); };
  ASSIGN_OR_RETURN(
      const std::unique_ptr<producer::Producer> producer,
      producer::Producer::Make(properties, *options.Text("topic"), invocation.network, events));
  const int64_t commit_ms = properties.contains("transactional.id")
                                ? options.Number("transaction-duration-ms").value_or(3000)
                                : 0;
  RETURN_IF_ERROR(
      SendAll(*producer, payload, *options.Number("num-records"), throughput, commit_ms));
  producer->Flush();
  report.PrintTotal();
  if (options.Has("print-metrics")) {
    LogWarning(invocation,
               "--print-metrics is ignored: only Kafka's Java client has these metrics.");
  }
  return 0;
}

}  // namespace

int RunKafkaProducerPerfTest(Invocation& invocation) {
  if (invocation.arguments.empty()) {
    invocation.out << kProducerPerfSyntax.Help(nullptr);
    return 0;
  }
  return RunWithSubcommands(invocation, kProducerPerfSyntax, [&](const Options& options) {
    return MeasureProducer(invocation, options);
  });
}

}  // namespace garam::cli
