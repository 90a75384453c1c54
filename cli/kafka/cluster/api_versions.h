// Formats the API versions of a broker as Kafka's commands print them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "proto/kafka/api_versions.h"

namespace garam::cli {

struct BrokerName {
  int32_t id = 0;
  std::string host;
  int32_t port = 0;
  std::optional<std::string> rack;
  bool is_fenced = false;
};

// Returns a line for each API with the newest version that both sides support, or the error in
// `versions`.
std::string DescribeApis(const BrokerName& broker,
                         const absl::StatusOr<kafka::ApiVersionsResponse>& versions);

}  // namespace garam::cli
