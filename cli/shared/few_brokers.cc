#include "cli/shared/few_brokers.h"

#include <fmt/format.h>

namespace garam::cli {

std::string FewBrokersWarning(client::Client& client, const std::string& topic, int replicas) {
  if (replicas != 2) return std::string();
  const absl::StatusOr<kafka::MetadataResponse> cluster = client.Cluster();
  if (!cluster.ok() || cluster->brokers.size() > 2) return std::string();
  return fmt::format(
      "Topic {} becomes unavailable if either of the two brokers fails. Add a third broker to "
      "tolerate one failure.",
      topic);
}

}  // namespace garam::cli
