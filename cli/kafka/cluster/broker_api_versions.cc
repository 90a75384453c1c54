// kafka-broker-api-versions.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <ostream>

#include "cli/kafka/cluster/api_versions.h"
#include "cli/kafka/commands.h"

namespace garam::cli {
namespace {

using Type = Option::Type;

constexpr Option kBrokerApiVersionsOptions[] = {
    {"bootstrap-server", "REQUIRED: The brokers to connect to, as host:port, separated by commas.",
     Type::kText, "server(s) to use for bootstrapping"},
    {"command-config", "A properties file with the client's configuration.", Type::kText,
     "command config property file"},
};
constexpr Syntax kBrokerApiVersionsSyntax{"Shows the API versions that each broker supports.",
                                          kBrokerApiVersionsOptions};

// The names of Kafka APIs that may be missing from the codec's table, by API key.
const std::map<int16_t, std::string_view> kOtherApis = {
    {71, "GetTelemetrySubscriptions"},
    {72, "PushTelemetry"},
    {76, "ShareGroupHeartbeat"},
    {77, "ShareGroupDescribe"},
    {78, "ShareFetch"},
    {79, "ShareAcknowledge"},
    {83, "InitializeShareGroupState"},
    {84, "ReadShareGroupState"},
    {85, "WriteShareGroupState"},
    {86, "DeleteShareGroupState"},
    {87, "ReadShareGroupStateSummary"},
    {88, "StreamsGroupHeartbeat"},
    {89, "StreamsGroupDescribe"},
    {90, "DescribeShareGroupOffsets"},
    {91, "AlterShareGroupOffsets"},
    {92, "DeleteShareGroupOffsets"},
    {93, "StreamsGroupTopologyDescriptionUpdate"},
    {94, "UnregisterController"},
};

std::string Versions(const kafka::ApiVersionsResponse::ApiVersion& offered) {
  const std::string range = offered.min_version == offered.max_version
                                ? std::to_string(offered.min_version)
                                : fmt::format("{} to {}", offered.min_version, offered.max_version);
  const kafka::ApiInfo* own = kafka::FindApi(offered.api_key);
  if (own == nullptr) return range;
  if (offered.min_version > own->max_version) return range + " [unusable: node too new]";
  if (offered.max_version < own->min_version) return range + " [unusable: node too old]";
  return fmt::format("{} [usable: {}]", range, std::min(offered.max_version, own->max_version));
}

}  // namespace

std::string DescribeApis(const BrokerName& broker,
                         const absl::StatusOr<kafka::ApiVersionsResponse>& versions) {
  const std::string name =
      fmt::format("{}:{} (id: {} rack: {} isFenced: {})", broker.host, broker.port, broker.id,
                  broker.rack.value_or("null"), broker.is_fenced);
  if (!versions.ok()) return fmt::format("{} -> ERROR: {}\n", name, ErrorText(versions.status()));
  std::map<int16_t, std::string> lines;
  for (const auto& [key, api] : kOtherApis)
    lines[key] = fmt::format("{}({}): UNSUPPORTED", api, key);
  for (const kafka::ApiInfo& api : kafka::kApis) {
    const auto key = static_cast<int16_t>(api.key);
    lines[key] = fmt::format("{}({}): UNSUPPORTED", api.name, key);
  }
  for (const auto& offered : versions->api_keys) {
    const int16_t key = offered.api_key;
    const auto other = kOtherApis.find(key);
    const kafka::ApiInfo* own = kafka::FindApi(key);
    const std::string_view api = own != nullptr              ? own->name
                                 : other != kOtherApis.end() ? other->second
                                                             : "UNKNOWN";
    lines[key] = fmt::format("{}({}): {}", api, key, Versions(offered));
  }
  std::vector<std::string_view> texts;
  for (const auto& [key, line] : lines) {
    if (!kafka::IsGaramOnly(key)) texts.push_back(line);
  }
  return fmt::format("{} -> (\n\t{}\n)\n", name, fmt::join(texts, ",\n\t"));
}

int RunKafkaBrokerApiVersions(Invocation& invocation) {
  return RunWithOptions(
      invocation, kBrokerApiVersionsSyntax, [&](const Options& options) -> absl::StatusOr<int> {
        RETURN_IF_ERROR(CheckRequired(options, {"bootstrap-server"}));
        RETURN_IF_ERROR(options.Check());
        ASSIGN_OR_RETURN(const auto client, MakeClient(invocation, options, "command-config"));
        ASSIGN_OR_RETURN(const kafka::MetadataResponse cluster, client->Cluster());
        for (const auto& broker : cluster.brokers) {
          invocation.out << DescribeApis({broker.node_id, broker.host, broker.port, broker.rack},
                                         client->ApiVersions(client::Target::Node(broker.node_id)));
        }
        return 0;
      });
}

}  // namespace garam::cli
