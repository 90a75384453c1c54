#include "client/rdkafka/settings.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/status.h"
#include "common/text/numbers.h"
#include "common/text/times.h"

namespace garam::rdkafka {
namespace {

using client::Properties;
using Value = absl::StatusOr<std::string>;

constexpr int64_t kIntMax = INT32_MAX;
constexpr int64_t kHourMs = 3'600'000;
constexpr int64_t kDayMs = 24 * kHourMs;
// librdkafka converts some times to microseconds in 32 bits, and accepts values that overflow then.
constexpr int64_t kOverflowMs = kIntMax / 1000;
constexpr std::string_view kByDurationPrefix = "by_duration:";
constexpr std::string_view kCooperativeSticky = "cooperative-sticky";

// Kafka's clients accept numbers from `KafkaMin` on, and librdkafka those from `Min` to `Max`.
template <int64_t Min, int64_t Max, int64_t KafkaMin = 0>
Value Clamped(const std::string& value) {
  int64_t number = 0;
  if (!ParseNumber(value, number) || number < KafkaMin) return value;
  return std::to_string(std::clamp(number, Min, Max));
}

// The system's default is -1 in Kafka and 0 in librdkafka.
constexpr auto kSocketBytes = Clamped<0, 100'000'000, -1>;

Value KibibytesOf(const std::string& value) {
  int64_t bytes = 0;
  if (!ParseNumber(value, bytes)) return value;
  return std::to_string(std::clamp<int64_t>(bytes / 1024, 1, kIntMax));
}

absl::StatusOr<std::chrono::milliseconds> ResetDuration(std::string_view strategy) {
  ASSIGN_OR_RETURN(const std::chrono::milliseconds duration,
                   ParseDuration(strategy.substr(kByDurationPrefix.size())));
  if (duration.count() < 0) return absl::InvalidArgumentError("The duration is negative");
  return duration;
}

Value OffsetReset(const std::string& value) {
  if (!value.starts_with(kByDurationPrefix)) return value == "none" ? "error" : value;
  RETURN_IF_ERROR(ResetDuration(value).status());
  return "earliest";  // StartOffsets looks up the time.
}

// The simple names of a list of classes.
std::vector<std::string> ClassNames(const std::string& list) {
  std::vector<std::string> names = absl::StrSplit(list, ',', absl::SkipWhitespace());
  for (std::string& name : names) {
    absl::StripAsciiWhitespace(&name);
    name.erase(0, name.rfind('.') + 1);
  }
  return names;
}

Value Assignors(const std::string& value) {
  static const std::map<std::string, std::string_view> kAssignors = {
      {"RangeAssignor", "range"},
      {"RoundRobinAssignor", "roundrobin"},
      {"StickyAssignor", kCooperativeSticky},
      {"CooperativeStickyAssignor", kCooperativeSticky},
  };
  std::vector<std::string> names;
  for (const std::string& name : ClassNames(value)) {
    const auto found = kAssignors.find(name);
    if (found == kAssignors.end()) {
      return absl::InvalidArgumentError(
          "the supported assignors are RangeAssignor, RoundRobinAssignor, StickyAssignor and "
          "CooperativeStickyAssignor");
    }
    // librdkafka cannot offer eager and cooperative assignors together: the first one decides.
    const bool fits =
        names.empty() || (names[0] == kCooperativeSticky) == (found->second == kCooperativeSticky);
    if (fits && std::ranges::count(names, found->second) == 0) names.emplace_back(found->second);
  }
  return names.empty() ? "range" : absl::StrJoin(names, ",");
}

enum class Side { kBoth, kProducer, kConsumer };

struct Name {
  std::string_view kafka;   // A name that ends with a dot is a prefix.
  std::string_view native;  // Empty if librdkafka has no counterpart.
  Side side = Side::kBoth;
  Value (*convert)(const std::string& value) = nullptr;
};

constexpr Name kSettingsNames[] = {
    {"acks", "acks", Side::kProducer},
    {"allow.auto.create.topics", "allow.auto.create.topics", Side::kConsumer},
    {"auto.commit.interval.ms", "auto.commit.interval.ms", Side::kConsumer, Clamped<10, kDayMs>},
    {"auto.offset.reset", "auto.offset.reset", Side::kConsumer, OffsetReset},
    {"batch.size", "batch.size", Side::kProducer, Clamped<1, kIntMax>},
    {"bootstrap.servers", "bootstrap.servers"},
    {"buffer.memory", "queue.buffering.max.kbytes", Side::kProducer, KibibytesOf},
    {"check.crcs", "check.crcs", Side::kConsumer},
    {"client.id", "client.id"},
    {"client.rack", "client.rack"},
    {"compression.type", "compression.type", Side::kProducer},
    {"connections.max.idle.ms", "connections.max.idle.ms", Side::kBoth,
     Clamped<0, kIntMax, INT64_MIN>},
    {"delivery.timeout.ms", "delivery.timeout.ms", Side::kProducer, Clamped<0, kIntMax>},
    {"enable.auto.commit", "enable.auto.commit", Side::kConsumer},
    {"enable.idempotence", "enable.idempotence", Side::kProducer},
    {"fetch.max.bytes", "fetch.max.bytes", Side::kConsumer, Clamped<1000, kIntMax - 512>},
    {"fetch.max.wait.ms", "fetch.wait.max.ms", Side::kConsumer, Clamped<0, 300'000>},
    {"fetch.min.bytes", "fetch.min.bytes", Side::kConsumer, Clamped<1, 100'000'000>},
    {"group.id", "group.id", Side::kConsumer},
    {"group.instance.id", "group.instance.id", Side::kConsumer},
    {"heartbeat.interval.ms", "heartbeat.interval.ms", Side::kConsumer, Clamped<1, kOverflowMs>},
    {"isolation.level", "isolation.level", Side::kConsumer},
    {"linger.ms", "linger.ms", Side::kProducer, Clamped<0, 900'000>},
    {"max.block.ms", "topic.metadata.propagation.max.ms", Side::kProducer, Clamped<0, kOverflowMs>},
    {"max.in.flight.requests.per.connection", "max.in.flight.requests.per.connection",
     Side::kProducer, Clamped<1, 1'000'000, 1>},
    {"max.partition.fetch.bytes", "max.partition.fetch.bytes", Side::kConsumer,
     Clamped<1, 1'000'000'000>},
    {"max.poll.interval.ms", "max.poll.interval.ms", Side::kConsumer, Clamped<1, kDayMs, 1>},
    {"max.request.size", "message.max.bytes", Side::kProducer, Clamped<1000, 1'000'000'000>},
    // Cached metadata expires after three times this interval.
    {"metadata.max.age.ms", "topic.metadata.refresh.interval.ms", Side::kBoth,
     Clamped<100, kOverflowMs / 3>},
    {"partition.assignment.strategy", "partition.assignment.strategy", Side::kConsumer, Assignors},
    {"receive.buffer.bytes", "socket.receive.buffer.bytes", Side::kBoth, kSocketBytes},
    {"reconnect.backoff.max.ms", "reconnect.backoff.max.ms", Side::kBoth, Clamped<0, kHourMs>},
    {"reconnect.backoff.ms", "reconnect.backoff.ms", Side::kBoth, Clamped<0, kHourMs>},
    {"request.timeout.ms", "socket.timeout.ms", Side::kBoth, Clamped<10, 300'000>},
    {"retries", "retries", Side::kProducer, Clamped<0, kIntMax>},
    {"retry.backoff.ms", "retry.backoff.ms", Side::kProducer, Clamped<1, 300'000>},
    {"send.buffer.bytes", "socket.send.buffer.bytes", Side::kBoth, kSocketBytes},
    {"session.timeout.ms", "session.timeout.ms", Side::kConsumer, Clamped<1, kOverflowMs, 1>},
    {"socket.connection.setup.timeout.ms", "socket.connection.setup.timeout.ms", Side::kBoth,
     Clamped<1000, kIntMax>},
    {"transaction.timeout.ms", "transaction.timeout.ms", Side::kProducer,
     Clamped<1000, kIntMax, 1>},
    {"transactional.id", "transactional.id", Side::kProducer},
    // Ignored here: specific to the JVM, handled differently by librdkafka, or read by security.h.
    {"bootstrap.resolve.timeout.ms", ""},
    {"buffer.memory.allocation.strategy", "", Side::kProducer},
    {"client.dns.lookup", ""},
    {"compression.gzip.level", "", Side::kProducer},
    {"compression.lz4.level", "", Side::kProducer},
    {"compression.zstd.level", "", Side::kProducer},
    {"config.providers", ""},
    {"default.api.timeout.ms", ""},  // For admin clients, which may share the file.
    {"enable.metrics.push", ""},
    {"exclude.internal.topics", "", Side::kConsumer},
    {"garam.ssl.", ""},
    {"group.protocol", "", Side::kConsumer},
    {"group.remote.assignor", "", Side::kConsumer},
    {"interceptor.classes", ""},
    {"key.deserializer", "", Side::kConsumer},
    {"key.serializer", "", Side::kProducer},
    {"max.poll.records", "", Side::kConsumer},
    {"metadata.cluster.check.enable", ""},
    {"metadata.max.idle.ms", "", Side::kProducer},
    {"metadata.recovery.", ""},
    {"metric.reporters", ""},
    {"metrics.", ""},
    {"partitioner.", "", Side::kProducer},  // client/rdkafka/partitioner.h
    {"retry.backoff.max.ms", ""},
    {"retry.backoff.ms", "", Side::kConsumer},
    {"sasl.", ""},
    {"security.", ""},
    {"share.", "", Side::kConsumer},
    {"socket.connection.setup.timeout.max.ms", ""},
    {"ssl.", ""},
    {"transaction.two.phase.commit.enable", "", Side::kProducer},
    {"value.deserializer", "", Side::kConsumer},
    {"value.serializer", "", Side::kProducer},
};

const Name* Find(std::string_view kafka, Role role) {
  const Side other = role == Role::kProducer ? Side::kConsumer : Side::kProducer;
  const auto* found =
      std::find_if(std::begin(kSettingsNames), std::end(kSettingsNames), [&](const Name& name) {
        const bool matches =
            name.kafka.ends_with('.') ? kafka.starts_with(name.kafka) : kafka == name.kafka;
        return matches && name.side != other;
      });
  return found == std::end(kSettingsNames) ? nullptr : found;
}

// The defaults of Kafka's clients that differ from librdkafka's.
Properties DefaultsOf(Role role) {
  if (role == Role::kConsumer) {
    return {{"allow.auto.create.topics", "true"},
            {"auto.offset.reset", "latest"},
            {"check.crcs", "true"},
            {"isolation.level", "read_uncommitted"},
            {"reconnect.backoff.ms", "50"}};
  }
  return {{"batch.size", std::to_string(kBatchBytes)},
          {"buffer.memory", "33554432"},
          {"max.block.ms", "60000"},
          {"max.in.flight.requests.per.connection", "5"},
          {"max.request.size", "1048576"},
          {"reconnect.backoff.ms", "50"}};
}

std::optional<int64_t> NumberIn(const Properties& properties, std::string_view name) {
  int64_t number = 0;
  if (!ParseNumber(client::TextProperty(properties, name), number)) return std::nullopt;
  return number;
}

// Ignores case, as Kafka's clients do for Booleans and librdkafka does for all names.
bool IsOneOf(const Properties& properties, std::string_view name,
             std::initializer_list<std::string_view> values) {
  return std::ranges::count(values, absl::AsciiStrToLower(client::TextProperty(properties, name))) >
         0;
}

// Kafka's producer is idempotent by default, unless another setting rules that out.
bool IsIdempotent(const Properties& properties) {
  return IsOneOf(properties, "acks", {"", "all", "-1"}) && NumberIn(properties, "retries") != 0 &&
         NumberIn(properties, "max.in.flight.requests.per.connection") <= 5;
}

// The given properties, trimmed, and the defaults of Kafka's clients. Some depend on other values.
Properties WithDefaults(Role role, const Properties& given) {
  Properties all = given;
  for (auto& [key, value] : all) absl::StripAsciiWhitespace(&value);
  const auto backoff = all.find("reconnect.backoff.ms");
  all.emplace("reconnect.backoff.max.ms", backoff == all.end() ? "1000" : backoff->second);
  all.merge(DefaultsOf(role));
  if (role == Role::kConsumer) return all;
  all.emplace("enable.idempotence", IsIdempotent(all) ? "true" : "false");
  const auto time_ms = [&](std::string_view name, int64_t fallback) {
    return std::clamp<int64_t>(NumberIn(all, name).value_or(fallback), 0, kIntMax);
  };
  const int64_t attempt_ms = time_ms("linger.ms", 5) + time_ms("request.timeout.ms", 30'000);
  all.emplace("delivery.timeout.ms", std::to_string(std::max<int64_t>(120'000, attempt_ms)));
  return all;
}

// Lowers a setting that is above `limit`. `fallback` is its value if it is not set.
void Limit(Properties& native, const std::string& name, int64_t limit, int64_t fallback = 0) {
  if (NumberIn(native, name).value_or(fallback) > limit) native[name] = std::to_string(limit);
}

// librdkafka has rules for pairs of settings that Kafka's consumer does not have.
void ReconcileConsumer(Properties& native) {
  native["enable.partition.eof"] = "true";
  native["enable.auto.offset.store"] = "false";  // The consumer stores its positions itself.
  const int64_t session_ms = NumberIn(native, "session.timeout.ms").value_or(45'000);
  const int64_t poll_ms = NumberIn(native, "max.poll.interval.ms").value_or(300'000);
  if (poll_ms > 0 && poll_ms < session_ms) {
    native["max.poll.interval.ms"] = std::to_string(session_ms);
  }
  if (const auto bytes = NumberIn(native, "fetch.max.bytes"); bytes > 0) {
    Limit(native, "message.max.bytes", *bytes, 1'000'000);
  }
}

// The same for the producer.
void ReconcileProducer(Properties& native) {
  native["queue.buffering.max.messages"] = "0";  // Kafka limits only the bytes.
  // A record that is larger than the buffer must fail, or it would wait for space forever.
  if (const auto kibibytes = NumberIn(native, "queue.buffering.max.kbytes")) {
    Limit(native, "message.max.bytes", *kibibytes * 1024);
  }
  const int64_t transaction_ms = NumberIn(native, "transaction.timeout.ms").value_or(60'000);
  if (native.contains("transactional.id") && transaction_ms > 0) {
    Limit(native, "delivery.timeout.ms", transaction_ms);
    Limit(native, "socket.timeout.ms", transaction_ms);
  }
  const auto delivery_ms = NumberIn(native, "delivery.timeout.ms");
  if (delivery_ms > 0 && NumberIn(native, "linger.ms") >= delivery_ms) {
    Limit(native, "linger.ms", *delivery_ms / 2);
  }
}

// Kafka has a level for each kind of compression, librdkafka one for the kind that is used.
void AddCompressionLevel(const Properties& properties, Properties& native) {
  const std::string type =
      absl::AsciiStrToLower(client::TextProperty(properties, "compression.type"));
  const auto level = properties.find(fmt::format("compression.{}.level", type));
  if (level == properties.end()) return;
  // The fastest levels of zstd are negative. For librdkafka, -1 and 0 are its default level.
  const bool is_fast = type == "zstd" && NumberIn(properties, level->first).value_or(0) < 0;
  native["compression.level"] = is_fast ? "1" : *Clamped<0, 12>(level->second);
}

ConsumerSettings ConsumerSettingsOf(const Properties& properties) {
  using Reset = ConsumerSettings::Reset;
  const auto is_on = [&](std::string_view name) {
    return !IsOneOf(properties, name, {"false", "f", "0"});
  };
  ConsumerSettings settings{.group = client::TextProperty(properties, "group.id"),
                            .commits = is_on("enable.auto.commit"),
                            .creates_topics = is_on("allow.auto.create.topics"),
                            .excludes_internal_topics = is_on("exclude.internal.topics")};
  if (IsOneOf(properties, "isolation.level", {"read_committed"})) {
    settings.isolation = client::Isolation::kReadCommitted;
  }
  const std::string reset = client::TextProperty(properties, "auto.offset.reset");
  if (reset.starts_with(kByDurationPrefix)) {
    settings.reset = Reset::kByDuration;
    settings.reset_duration = *ResetDuration(reset);
  } else if (IsOneOf(properties, "auto.offset.reset", {"earliest", "smallest", "beginning"})) {
    settings.reset = Reset::kEarliest;
  } else if (IsOneOf(properties, "auto.offset.reset", {"none", "error"})) {
    settings.reset = Reset::kNone;
  }
  return settings;
}

std::vector<std::string> Warnings(const Properties& properties,
                                  const std::vector<std::string>& unknown) {
  std::vector<std::string> warnings;
  if (!unknown.empty()) {
    warnings.push_back(fmt::format("These configurations '[{}]' were supplied but are not used.",
                                   absl::StrJoin(unknown, ", ")));
  }
  if (IsOneOf(properties, "group.protocol", {"consumer"})) {
    warnings.emplace_back(
        "This command's client does not support group.protocol=consumer, and uses the classic "
        "protocol.");
  }
  if (!client::TextProperty(properties, "ssl.cipher.suites").empty()) {
    warnings.emplace_back(
        "This command's client does not support ssl.cipher.suites, and offers OpenSSL's defaults.");
  }
  const auto assignors =
      ClassNames(client::TextProperty(properties, "partition.assignment.strategy"));
  if (!assignors.empty() && assignors[0] == "StickyAssignor") {
    warnings.emplace_back(
        "This command's client does not have StickyAssignor, and uses CooperativeStickyAssignor.");
  }
  return warnings;
}

}  // namespace

absl::StatusOr<Translation> Translate(Role role, const Properties& properties) {
  const Properties all = WithDefaults(role, properties);
  Translation translation;
  std::vector<std::string> unknown;
  for (const auto& [key, value] : all) {
    const Name* const name = Find(key, role);
    if (name == nullptr) {
      unknown.push_back(key);
      continue;
    }
    if (name->native.empty()) continue;
    const Value converted = name->convert == nullptr ? value : name->convert(value);
    if (!converted.ok()) {
      return absl::InvalidArgumentError(fmt::format("Invalid value {} for configuration {}: {}",
                                                    value, key,
                                                    std::string(converted.status().message())));
    }
    translation.native[std::string(name->native)] = *converted;
  }
  if (const auto max_ms = NumberIn(translation.native, "reconnect.backoff.max.ms"); max_ms >= 0) {
    Limit(translation.native, "reconnect.backoff.ms", *max_ms);
  }
  if (role == Role::kConsumer) {
    ReconcileConsumer(translation.native);
    translation.consumer = ConsumerSettingsOf(all);
  } else {
    ReconcileProducer(translation.native);
    AddCompressionLevel(all, translation.native);
  }
  translation.warnings = Warnings(all, unknown);
  return translation;
}

}  // namespace garam::rdkafka
