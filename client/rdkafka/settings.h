// Translates the properties of Kafka's consumer into those of librdkafka.
//
// Threads: any.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/core/settings.h"
#include "client/requests/offsets.h"

namespace garam::rdkafka {

// The consumer's settings that client/rdkafka implements, because librdkafka does not.
struct ConsumerSettings {
  enum class Reset { kEarliest, kLatest, kByDuration, kNone };

  std::string group{};
  Reset reset = Reset::kLatest;
  std::chrono::milliseconds reset_duration{};  // For kByDuration.
  client::Isolation isolation = client::Isolation::kReadUncommitted;
  bool commits = true;
  bool creates_topics = true;
  bool excludes_internal_topics = true;
};

struct Translation {
  client::Properties native;
  ConsumerSettings consumer;
  std::vector<std::string> warnings;  // About unknown and unsupported settings.
};

// Translates `properties`, with the defaults of Kafka's clients for those that are not set.
// Properties without a counterpart in librdkafka are omitted. A value that Kafka's clients accept
// and librdkafka would reject becomes the nearest one that librdkafka accepts. Fails for an unknown
// assignor or an invalid duration; librdkafka rejects other invalid values.
absl::StatusOr<Translation> Translate(const client::Properties& properties);

}  // namespace garam::rdkafka
