#include "broker/config/throttled_replicas.h"

#include "absl/strings/numbers.h"
#include "broker/config/config_option.h"

namespace garam {
namespace {

std::optional<int32_t> ParseNonNegativeInt(std::string_view text) {
  int32_t number = 0;
  if (!absl::SimpleAtoi(absl::string_view(text.data(), text.size()), &number) || number < 0) {
    return std::nullopt;
  }
  return number;
}

}  // namespace

std::optional<ThrottledReplicas> ParseThrottledReplicas(std::string_view text) {
  if (ConfigTrim(text) == "*") return ThrottledReplicas{.all = true};
  ThrottledReplicas replicas;
  for (const std::string& item : ConfigList(text)) {
    const size_t colon = item.find(':');
    if (colon == std::string::npos) return std::nullopt;
    const auto partition = ParseNonNegativeInt(std::string_view(item).substr(0, colon));
    const auto node = ParseNonNegativeInt(std::string_view(item).substr(colon + 1));
    if (!partition || !node) return std::nullopt;
    replicas.some.emplace_back(*partition, NodeId(*node));
  }
  return replicas;
}

}  // namespace garam
