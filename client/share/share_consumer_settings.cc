#include "client/share/share_consumer_settings.h"

#include <fmt/format.h>

#include <vector>

#include "absl/strings/ascii.h"
#include "client/core/settings.h"
#include "common/status.h"
#include "common/text/numbers.h"

namespace garam::client {
namespace {

constexpr std::string_view kRefusedByShareGroups[] = {
    "auto.offset.reset",
    "enable.auto.commit",
    "group.instance.id",
    "isolation.level",
    "partition.assignment.strategy",
    "interceptor.classes",
    "session.timeout.ms",
    "heartbeat.interval.ms",
    "group.protocol",
    "group.remote.assignor",
};

struct ShareNumber {
  std::string_view key;
  int32_t ShareConsumerSettings::* field;
  int32_t min = 0;
};
constexpr ShareNumber kShareNumbers[] = {
    {"max.poll.records", &ShareConsumerSettings::records_max, 1},
    {"fetch.max.wait.ms", &ShareConsumerSettings::fetch_wait_ms},
    {"fetch.min.bytes", &ShareConsumerSettings::fetch_bytes_min},
    {"fetch.max.bytes", &ShareConsumerSettings::fetch_bytes_max},
};

absl::Status InvalidShareValue(std::string_view key, std::string_view value,
                               std::string_view reason) {
  return absl::InvalidArgumentError(
      fmt::format("Invalid value {} for configuration {}: {}", value, key, reason));
}

// Whether a property with two possible values has the one that is not its default.
absl::StatusOr<bool> HasOtherValue(const Properties& properties, std::string_view key,
                                   std::string_view usual, std::string_view other) {
  const std::string text = TextProperty(properties, key, usual);
  const std::string lower = absl::AsciiStrToLower(text);
  if (lower == usual || lower == other) return lower == other;
  return InvalidShareValue(key, text, fmt::format("Expected either {} or {}", usual, other));
}

absl::Status CheckNoneRefused(const Properties& properties) {
  std::vector<std::string_view> refused;
  for (const std::string_view key : kRefusedByShareGroups) {
    if (properties.contains(key)) refused.push_back(key);
  }
  if (refused.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(
      fmt::format("{} cannot be set when using a share group.", fmt::join(refused, ", ")));
}

}  // namespace

absl::StatusOr<ShareConsumerSettings> ShareConsumerSettingsOf(const Properties& properties,
                                                              Network& network) {
  RETURN_IF_ERROR(CheckNoneRefused(properties));
  ShareConsumerSettings settings;
  for (const auto& [key, field, min] : kShareNumbers) {
    if (!properties.contains(key)) continue;
    const std::string text = TextProperty(properties, key);
    if (!ParseNumber(text, settings.*field)) {
      return InvalidShareValue(key, text, "Not a number of type INT");
    }
    if (settings.*field < min) {
      return InvalidShareValue(key, text, fmt::format("Value must be at least {}", min));
    }
  }
  ASSIGN_OR_RETURN(settings.is_record_limit, HasOtherValue(properties, "share.acquire.mode",
                                                           "batch_optimized", "record_limit"));
  RETURN_IF_ERROR(
      HasOtherValue(properties, "share.acknowledgement.mode", "implicit", "explicit").status());
  ASSIGN_OR_RETURN(const bool skips_crcs, HasOtherValue(properties, "check.crcs", "true", "false"));
  ASSIGN_OR_RETURN(const bool needs_topics,
                   HasOtherValue(properties, "allow.auto.create.topics", "true", "false"));
  settings.checks_crcs = !skips_crcs;
  settings.creates_topics = !needs_topics;
  settings.rack = TextProperty(properties, "client.rack");
  settings.group = TextProperty(properties, "group.id");
  if (settings.group.empty()) {
    return absl::InvalidArgumentError(
        "You must provide a valid group.id in the consumer configuration.");
  }
  ASSIGN_OR_RETURN(settings.client, SettingsOf(properties, network));
  return settings;
}

}  // namespace garam::client
