#include "client/producer/settings.h"

#include <fmt/format.h>

#include <cmath>
#include <cstdlib>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "client/core/record_clients.h"
#include "common/records/codec_names.h"
#include "common/status.h"
#include "common/text/numbers.h"

namespace garam::producer {
namespace {

constexpr std::string_view kProducerKeys[] = {
    "acks",
    "batch.size",
    "buffer.memory",
    "buffer.memory.allocation.strategy",
    "compression.gzip.level",
    "compression.lz4.level",
    "compression.type",
    "compression.zstd.level",
    "delivery.timeout.ms",
    "enable.idempotence",
    "key.serializer",
    "linger.ms",
    "max.block.ms",
    "max.in.flight.requests.per.connection",
    "max.request.size",
    "metadata.max.idle.ms",
    "partitioner.",
    "retries",
    "transaction.timeout.ms",
    "transaction.two.phase.commit.enable",
    "transactional.id",
    "value.serializer",
};

// Brokers detect a duplicate only among a producer's last five batches.
constexpr size_t kIdempotentInFlightMax = 5;
// The responses to these requests must fit the socket's buffer while the next request is written.
constexpr int64_t kInFlightMax = 100;
constexpr int64_t kRequestBytesMax = 1'000'000'000;
constexpr std::string_view kPartitionerPackage = "org.apache.kafka.clients.producer.";

// Reads values, and keeps the first error and all warnings.
class PropertyReader {
 public:
  // A value that is not an integer means what it does in release 0.2.0: the number with which it
  // begins, read in one of these ways.
  enum class Prefix { kInteger, kFraction, kKibibytes };

  // Values below `accepted` are errors. The others are moved into [min, max].
  struct Range {
    int64_t min = 0;
    int64_t max = INT32_MAX;
    int64_t accepted = 0;
    bool rejects_units = false;  // A value such as 1m is an error instead of becoming `min`.
    Prefix prefix = Prefix::kInteger;
  };

  PropertyReader(const client::Properties& properties, std::vector<std::string>& warnings)
      : properties_(properties), warnings_(warnings) {}

  const absl::Status& status() const { return status_; }
  bool Has(std::string_view key) const { return properties_.contains(key); }
  std::string Text(std::string_view key) const { return client::TextProperty(properties_, key); }
  std::string LowerCase(std::string_view key) const { return absl::AsciiStrToLower(Text(key)); }

  void Reject(std::string_view key, std::string_view reason) {
    status_.Update(absl::InvalidArgumentError(
        fmt::format("Invalid value {} for configuration {}: {}", Text(key), key, reason)));
  }

  bool IsInteger(std::string_view key) const {
    int64_t number = 0;
    return ParseNumber(Text(key), number);
  }

  std::optional<double> Number(std::string_view key, Prefix prefix = Prefix::kInteger) {
    const std::string text = Text(key);
    if (int64_t integer = 0; ParseNumber(text, integer)) return static_cast<double>(integer);
    char* end = nullptr;
    double number = prefix == Prefix::kFraction
                        ? std::ceil(std::strtod(text.c_str(), &end))
                        : static_cast<double>(std::strtoll(text.c_str(), &end, 0));
    if (end == text.c_str() || !std::isfinite(number)) return std::nullopt;
    if (prefix == Prefix::kKibibytes) number *= 1024;
    if (*end != '\0') {
      warnings_.push_back(fmt::format(
          "The value '{}' of configuration {} is not an integer. Using {}.", text, key, number));
    }
    return number;
  }

  // These leave `value` as it is if the key is not set.
  template <class Integer>
  void Read(std::string_view key, Range range, Integer& value) {
    if (!Has(key)) return;
    const std::optional<double> number = Number(key, range.prefix);
    if (!number) return Reject(key, "Not a number");
    if (*number < static_cast<double>(range.accepted)) {
      return Reject(key, fmt::format("Value must be at least {}", range.accepted));
    }
    if (range.rejects_units && *number < static_cast<double>(range.min) && !IsInteger(key)) {
      return Reject(key, "Not an integer");
    }
    value = static_cast<Integer>(
        std::clamp(*number, static_cast<double>(range.min), static_cast<double>(range.max)));
  }
  void Read(std::string_view key, Range range, Duration& value) {
    int64_t ms = 0;
    Read(key, range, ms);
    if (Has(key)) value = Millis(ms);
  }

 private:
  const client::Properties& properties_;
  std::vector<std::string>& warnings_;
  absl::Status status_;
};

void ReadLimits(PropertyReader& reader, Settings& settings) {
  reader.Read("batch.size", {}, settings.batch_bytes);
  reader.Read("buffer.memory",
              {.min = 1024,
               .max = int64_t{1} << 50,
               .accepted = INT64_MIN,
               .rejects_units = true,
               .prefix = PropertyReader::Prefix::kKibibytes},
              settings.buffer_bytes);
  reader.Read("max.request.size", {.min = 1000, .max = kRequestBytesMax, .rejects_units = true},
              settings.request_bytes_max);
  reader.Read("max.in.flight.requests.per.connection", {1, kInFlightMax, 1},
              settings.in_flight_max);
  reader.Read("retries", {}, settings.retries);
  reader.Read("send.buffer.bytes", {.accepted = -1}, settings.socket_buffers.send);
  reader.Read("receive.buffer.bytes", {.accepted = -1}, settings.socket_buffers.receive);
  settings.batch_bytes = std::min(settings.batch_bytes, settings.request_bytes_max);
}

void ReadBackoffs(PropertyReader& reader, Settings& settings) {
  settings.retry.first = std::max<Duration>(settings.client.retry_backoff, Millis(1));
  settings.retry.max = std::max<Duration>(settings.client.retry_backoff_max, settings.retry.first);
  Backoff& reconnect = settings.reconnect;
  reader.Read("reconnect.backoff.ms", {.min = 1}, reconnect.first);
  if (reader.Has("reconnect.backoff.ms")) reconnect.max = reconnect.first;
  reader.Read("reconnect.backoff.max.ms", {.min = 1}, reconnect.max);
}

void ReadTimes(PropertyReader& reader, Settings& settings) {
  client::ClientSettings& client = settings.client;
  client.request_timeout = std::max(client.request_timeout, Millis(10));
  client.connection_timeout = std::max(client.connection_timeout, Millis(1000));
  reader.Read("linger.ms", {.prefix = PropertyReader::Prefix::kFraction}, settings.linger);
  reader.Read("max.block.ms", {}, settings.topic_timeout);
  Duration& age = settings.metadata_age_max;
  reader.Read("metadata.max.age.ms", {.min = -1, .accepted = -1}, age);
  age = age < Duration() ? kForever : std::max<Duration>(age, Millis(100));
  reader.Read("transaction.timeout.ms", {.min = 1000, .accepted = 1, .rejects_units = true},
              settings.transaction_timeout);
  reader.Read("connections.max.idle.ms", {.accepted = INT64_MIN}, settings.idle_max);
  if (settings.idle_max == Duration()) settings.idle_max = kForever;
  Duration& delivery = settings.delivery_timeout;
  delivery = std::max<Duration>(
      {delivery, settings.linger + client.request_timeout, 2 * client.request_timeout});
  reader.Read("delivery.timeout.ms", {}, delivery);
  if (delivery == Duration()) delivery = kForever;
  if (settings.is_transactional()) delivery = std::min(delivery, settings.transaction_timeout);
  if (settings.linger >= delivery) settings.linger = delivery / 2;
  // A batch does not expire while it is in flight. If its leader is paused, it needs time for an
  // attempt at the next one. Without idempotence, that attempt may duplicate records, so it comes
  // no earlier than the user has asked.
  const bool retries_early =
      settings.retries > 0 && (settings.is_idempotent || !reader.Has("request.timeout.ms"));
  const Duration attempt = retries_early ? delivery / 2 : delivery;
  client.request_timeout = std::min(client.request_timeout, std::chrono::ceil<Millis>(attempt));
}

// Kafka's producer is idempotent by default, unless another setting rules that out.
void ReadGuarantees(PropertyReader& reader, Settings& settings) {
  const std::optional<double> acks = reader.Number("acks");
  if (acks == 0.0 || acks == 1.0) {
    settings.acks = acks == 1.0 ? 1 : 0;
  } else if (reader.Has("acks") && acks != -1.0 && reader.LowerCase("acks") != "all") {
    reader.Reject("acks", "String must be one of: all, -1, 0, 1");
  }
  const std::string wanted = reader.LowerCase("enable.idempotence");
  const bool is_on = wanted == "true" || wanted == "t" || wanted == "1";
  const bool is_off = wanted == "false" || wanted == "f" || wanted == "0";
  if (reader.Has("enable.idempotence") && !is_on && !is_off) {
    reader.Reject("enable.idempotence", "Expected value to be either true or false");
  }
  const bool is_intended = !is_off && settings.acks == -1 && settings.retries > 0;
  settings.is_idempotent = is_intended && settings.in_flight_max <= kIdempotentInFlightMax;
  if (settings.is_idempotent) return;
  if (is_intended) {
    settings.warnings.emplace_back(
        "Idempotence is off, because max.in.flight.requests.per.connection is above 5. A retry may "
        "duplicate or reorder records. Set enable.idempotence=false to accept this.");
  }
  constexpr std::string_view kNeeds =
      "acks=all, retries above 0 and max.in.flight.requests.per.connection of at most 5";
  if (is_on) reader.Reject("enable.idempotence", fmt::format("It needs {}", kNeeds));
  if (settings.is_transactional()) {
    reader.Reject("transactional.id", fmt::format("It needs enable.idempotence=true, {}", kNeeds));
  }
}

void ReadCompression(PropertyReader& reader, Settings& settings) {
  if (!reader.Has("compression.type")) return;
  const std::optional<Compression> codec = CodecNamed(reader.LowerCase("compression.type"));
  if (!codec) {
    return reader.Reject("compression.type",
                         "String must be one of: none, gzip, snappy, lz4, zstd");
  }
  settings.compression = DefaultPacking(*codec);
  int& level = settings.compression.level;
  if (codec == Compression::kGzip) reader.Read("compression.gzip.level", {-1, 9, -1}, level);
  if (codec == Compression::kLz4) reader.Read("compression.lz4.level", {1, 17, -1}, level);
  if (codec == Compression::kZstd) {
    reader.Read("compression.zstd.level", {-131'072, 22, INT64_MIN}, level);
  }
}

void ReadPartitioning(PropertyReader& reader, Settings& settings) {
  const std::string name = reader.Text("partitioner.class");
  const auto is_named = [&](std::string_view simple) {
    return name == fmt::format("{}{}", kPartitionerPackage, simple);
  };
  if (reader.LowerCase("partitioner.ignore.keys") == "true") {
    settings.partitioning = Partitioning::kIgnoringKeys;
  }
  settings.prefers_short_queues =
      reader.LowerCase("partitioner.adaptive.partitioning.enable") != "false";
  // Kafka 4.0 removed UniformStickyPartitioner and DefaultPartitioner.
  if (is_named("RoundRobinPartitioner")) {
    settings.partitioning = Partitioning::kRoundRobin;
  } else if (is_named("UniformStickyPartitioner")) {
    settings.partitioning = Partitioning::kIgnoringKeys;
  } else if (!name.empty() && !is_named("internals.DefaultPartitioner")) {
    reader.Reject("partitioner.class",
                  fmt::format("Class {} could not be found. This command supports "
                              "{}RoundRobinPartitioner.",
                              name, kPartitionerPackage));
  }
}

}  // namespace

absl::StatusOr<Settings> ReadSettings(const client::Properties& properties, std::string topic,
                                      client::Network& network) {
  Settings settings{.topic = std::move(topic)};
  PropertyReader reader(properties, settings.warnings);
  settings.transactional_id = reader.Text("transactional.id");
  ASSIGN_OR_RETURN(settings.client, client::SettingsOf(properties, network));
  ReadLimits(reader, settings);
  ReadBackoffs(reader, settings);
  ReadGuarantees(reader, settings);
  ReadTimes(reader, settings);
  ReadCompression(reader, settings);
  ReadPartitioning(reader, settings);
  RETURN_IF_ERROR(reader.status());
  if (auto unused = client::UnusedKeysWarning(properties, kProducerKeys)) {
    settings.warnings.push_back(*std::move(unused));
  }
  return settings;
}

}  // namespace garam::producer
