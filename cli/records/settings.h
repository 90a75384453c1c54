// Settings by the names of Kafka's own clients, in librdkafka's words.
//
// Threads: any.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/client/offsets.h"
#include "cli/client/settings.h"

namespace garam::records {

enum class Role { kProducer, kConsumer };

// batch.size of Kafka's producer where nothing is said.
inline constexpr int64_t kBatchBytes = 16384;

// The consumer's settings that cli/records implements, because librdkafka does not.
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
  std::vector<std::string> warnings;  // Of names that nobody knows, and of what is done otherwise.
};

// What `properties` say, with the defaults of Kafka's clients where they say nothing. Names that
// librdkafka has no use for are left out. A value that Kafka's clients accept and librdkafka would
// reject becomes the nearest one that librdkafka accepts. Fails for an unknown assignor or an
// invalid duration; librdkafka rejects other invalid values.
absl::StatusOr<Translation> Translate(Role role, const client::Properties& properties);

}  // namespace garam::records
