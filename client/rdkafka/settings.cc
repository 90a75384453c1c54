#include "client/rdkafka/settings.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "client/core/record_clients.h"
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
    if (fits && !std::ranges::contains(names, found->second)) names.emplace_back(found->second);
  }
  return names.empty() ? "range" : absl::StrJoin(names, ",");
}

struct Name {
  std::string_view kafka;
  std::string_view native;
  Value (*convert)(const std::string& value) = nullptr;
};

constexpr Name kSettingsNames[] = {
    {"allow.auto.create.topics", "allow.auto.create.topics"},
    {"auto.commit.interval.ms", "auto.commit.interval.ms", Clamped<10, kDayMs>},
    {"auto.offset.reset", "auto.offset.reset", OffsetReset},
    {"bootstrap.servers", "bootstrap.servers"},
    {"check.crcs", "check.crcs"},
    {"client.id", "client.id"},
    {"client.rack", "client.rack"},
    {"connections.max.idle.ms", "connections.max.idle.ms", Clamped<0, kIntMax, INT64_MIN>},
    {"enable.auto.commit", "enable.auto.commit"},
    {"fetch.max.bytes", "fetch.max.bytes", Clamped<1000, kIntMax - 512>},
    {"fetch.max.wait.ms", "fetch.wait.max.ms", Clamped<0, 300'000>},
    {"fetch.min.bytes", "fetch.min.bytes", Clamped<1, 100'000'000>},
    {"group.id", "group.id"},
    {"group.instance.id", "group.instance.id"},
    {"heartbeat.interval.ms", "heartbeat.interval.ms", Clamped<1, kOverflowMs>},
    {"isolation.level", "isolation.level"},
    {"max.partition.fetch.bytes", "max.partition.fetch.bytes", Clamped<1, 1'000'000'000>},
    {"max.poll.interval.ms", "max.poll.interval.ms", Clamped<1, kDayMs, 1>},
    // Cached metadata expires after three times this interval.
    {"metadata.max.age.ms", "topic.metadata.refresh.interval.ms", Clamped<100, kOverflowMs / 3>},
    {"partition.assignment.strategy", "partition.assignment.strategy", Assignors},
    {"receive.buffer.bytes", "socket.receive.buffer.bytes", kSocketBytes},
    {"reconnect.backoff.max.ms", "reconnect.backoff.max.ms", Clamped<0, kHourMs>},
    {"reconnect.backoff.ms", "reconnect.backoff.ms", Clamped<0, kHourMs>},
    {"request.timeout.ms", "socket.timeout.ms", Clamped<10, 300'000>},
    {"send.buffer.bytes", "socket.send.buffer.bytes", kSocketBytes},
    {"session.timeout.ms", "session.timeout.ms", Clamped<1, kOverflowMs, 1>},
    {"socket.connection.setup.timeout.ms", "socket.connection.setup.timeout.ms",
     Clamped<1000, kIntMax>},
};

// The consumer's keys that have no counterpart in librdkafka.
constexpr std::string_view kUntranslatedKeys[] = {
    "exclude.internal.topics", "group.protocol", "group.remote.assignor", "key.deserializer",
    "max.poll.records",        "share.",         "value.deserializer"};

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

// The given properties, trimmed, and the defaults of Kafka's consumer that differ from
// librdkafka's.
Properties WithDefaults(const Properties& given) {
  Properties all = given;
  for (auto& [key, value] : all) absl::StripAsciiWhitespace(&value);
  const auto backoff = all.find("reconnect.backoff.ms");
  all.emplace("reconnect.backoff.max.ms", backoff == all.end() ? "1000" : backoff->second);
  all.insert({{"allow.auto.create.topics", "true"},
              {"auto.offset.reset", "latest"},
              {"check.crcs", "true"},
              {"isolation.level", "read_uncommitted"},
              {"reconnect.backoff.ms", "50"}});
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

std::vector<std::string> Warnings(const Properties& properties) {
  std::vector<std::string> warnings;
  std::vector<std::string_view> keys(std::begin(kUntranslatedKeys), std::end(kUntranslatedKeys));
  for (const Name& name : kSettingsNames) keys.push_back(name.kafka);
  if (const auto unused = client::UnusedKeysWarning(properties, keys)) warnings.push_back(*unused);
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

absl::StatusOr<Translation> Translate(const Properties& properties) {
  const Properties all = WithDefaults(properties);
  Translation translation;
  for (const auto& [key, value] : all) {
    const Name* const name = std::ranges::find(kSettingsNames, key, &Name::kafka);
    if (name == std::end(kSettingsNames)) continue;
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
  ReconcileConsumer(translation.native);
  translation.consumer = ConsumerSettingsOf(all);
  translation.warnings = Warnings(all);
  return translation;
}

}  // namespace garam::rdkafka
