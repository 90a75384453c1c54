#include "client/rdkafka/partitioner.h"

#include <fmt/format.h>

#include <vector>

#include "absl/strings/match.h"
#include "common/text/numbers.h"

namespace garam::rdkafka {

absl::StatusOr<Partitioner::Settings> Partitioner::Read(const client::Properties& properties) {
  Settings settings;
  const std::string name = client::TextProperty(properties, "partitioner.class");
  settings.ignores_keys =
      absl::EqualsIgnoreCase(client::TextProperty(properties, "partitioner.ignore.keys"), "true");
  // Kafka 4.0 removed UniformStickyPartitioner and DefaultPartitioner.
  if (name == "org.apache.kafka.clients.producer.RoundRobinPartitioner") {
    settings.kind = Kind::kRoundRobin;
  } else if (name == "org.apache.kafka.clients.producer.UniformStickyPartitioner") {
    settings.ignores_keys = true;
  } else if (!name.empty() &&
             name != "org.apache.kafka.clients.producer.internals.DefaultPartitioner") {
    return absl::InvalidArgumentError(fmt::format(
        "Invalid value {0} for configuration partitioner.class: Class {0} could not be found. "
        "This command supports org.apache.kafka.clients.producer.RoundRobinPartitioner.",
        name));
  }
  size_t bytes = 0;
  if (ParseNumber(client::TextProperty(properties, "batch.size"), bytes))
    settings.batch_bytes = bytes;
  return settings;
}

int32_t Partitioner::Choose(size_t bytes, int32_t count,
                            absl::FunctionRef<bool(int32_t)> has_leader) {
  const MutexLock lock(mutex_);
  const bool stays = settings_.kind == Kind::kSticky && current_ >= 0 && current_ < count &&
                     current_bytes_ < settings_.batch_bytes && has_leader(current_);
  if (!stays) {
    const int32_t first = settings_.kind == Kind::kRoundRobin
                              ? (current_ + 1) % count
                              : static_cast<int32_t>(random_() % static_cast<uint32_t>(count));
    current_ = first;
    for (int32_t step = 0; step < count; ++step) {
      if (has_leader((first + step) % count)) {
        current_ = (first + step) % count;
        break;
      }
    }
    current_bytes_ = 0;
  }
  current_bytes_ += bytes;
  return current_;
}

}  // namespace garam::rdkafka
