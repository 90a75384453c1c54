#include "broker/config/tiered_topic_check.h"

#include <fmt/format.h>

#include <cstdint>
#include <string_view>

#include "common/status.h"

namespace garam {
namespace {

// The limits in one unit: "ms" or "bytes".
struct TieredLimits {
  std::string_view unit;
  int64_t total;
  int64_t local;
  int64_t lag;
};

absl::Status CheckTieredLimits(const TieredLimits& limits, bool is_copy_disabled) {
  constexpr int64_t kAsTotal = -2;
  const auto& [unit, total, local, lag] = limits;
  const auto invalid = [unit](std::string_view key, int64_t value, std::string_view reason) {
    return MakeError(
        Errc::kInvalidConfig,
        fmt::format("Invalid value {} for configuration {}.{}: {}", value, key, unit, reason));
  };
  if (total >= 0 && local == -1) {
    return invalid(
        "local.retention", local,
        fmt::format("Value must not be -1 as retention.{} value is set as {}.", unit, total));
  }
  if (total >= 0 && local > total) {
    return invalid(
        "local.retention", local,
        fmt::format("Value must not be more than retention.{} property value: {}", unit, total));
  }
  const int64_t kept = local == kAsTotal ? total : local;
  if (kept >= 0 && lag > kept) {
    return invalid(
        "remote.copy.lag", lag,
        fmt::format("Value must not exceed local.retention.{} (effective value: {})", unit, kept));
  }
  if (!is_copy_disabled || kept == total) return absl::OkStatus();
  return MakeError(Errc::kInvalidConfig,
                   fmt::format("When `remote.log.copy.disable` is set to true, the "
                               "`local.retention.{0}` and `retention.{0}` must be set to the "
                               "identical value because there will be no more logs copied to the "
                               "remote storage.",
                               unit));
}

}  // namespace

absl::Status CheckTieredTopic(const TopicConfig& topic, const TieringSettings& broker) {
  if (!topic.remote_storage) return absl::OkStatus();
  if (!broker.enabled) {
    return MakeError(Errc::kInvalidConfig,
                     fmt::format("Tiered Storage functionality is disabled in the broker. Topic "
                                 "cannot be configured with remote log storage.{}{}",
                                 broker.problem.empty() ? "" : " The cause: ", broker.problem));
  }
  if (topic.cleanup_compact) {
    return MakeError(Errc::kInvalidConfig,
                     "Remote log storage only supports topics with cleanup.policy=delete or "
                     "cleanup.policy being an empty list.");
  }
  RETURN_IF_ERROR(CheckTieredLimits(
      {"bytes", topic.retention_bytes, topic.local_retention_bytes, topic.remote_copy_lag_bytes},
      topic.remote_copy_disable));
  return CheckTieredLimits(
      {"ms", topic.retention_ms, topic.local_retention_ms, topic.remote_copy_lag_ms},
      topic.remote_copy_disable);
}

}  // namespace garam
