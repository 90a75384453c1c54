// The configuration of a share consumer, which has the property names of Kafka's.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "client/core/client.h"

namespace garam::client {

struct ShareConsumerSettings {
  ClientSettings client{};
  std::string group{};
  std::string rack{};
  int32_t records_max = 500;     // For each fetch.
  bool is_record_limit = false;  // Whether records_max also applies within a batch.
  int32_t fetch_wait_ms = 500;
  int32_t fetch_bytes_min = 1;
  int32_t fetch_bytes_max = 50 << 20;
  bool checks_crcs = true;
  bool creates_topics = true;
};

// Fails as SettingsOf does, without group.id, and for the properties that Kafka's share consumer
// refuses, such as auto.offset.reset.
absl::StatusOr<ShareConsumerSettings> ShareConsumerSettingsOf(const Properties& properties,
                                                              Network& network);

}  // namespace garam::client
