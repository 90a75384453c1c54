// ApiVersions: what this broker handles. The one API that answers versions it does not know.
#include <algorithm>

#include "broker/gateway/dispatch.h"
#include "broker/gateway/handlers/handlers.h"
#include "proto/kafka/api_versions.h"

namespace garam {
namespace {

using kafka::ApiVersionsRequest;
using kafka::ApiVersionsResponse;
using kafka::ErrorCode;

constexpr int16_t kFirstVersionWithClientName = 3;
// Clients of older versions fail on a supported level of 0.
constexpr int16_t kFirstVersionWithLevelZero = 4;

bool Alphanumeric(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

// [a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?
bool ValidSoftware(std::string_view text) {
  return !text.empty() && Alphanumeric(text.front()) && Alphanumeric(text.back()) &&
         std::all_of(text.begin(), text.end(),
                     [](char c) { return Alphanumeric(c) || c == '-' || c == '.'; });
}

// Bindings use their own names, such as confluent-kafka-python and node-rdkafka.
bool IsLibrdkafka(std::string_view software) {
  return software.starts_with("confluent-kafka-") ||
         software.find("rdkafka") != std::string_view::npos;
}

// Only Garam's commands are told of the Garam-only APIs.
void ListApis(std::string_view client_software, ApiVersionsResponse& response) {
  for (const ApiRow& row : HandledApis()) {
    if (kafka::IsGaramOnly(row.key) && client_software != "garam") continue;
    const kafka::ApiInfo& api = *kafka::FindApi(static_cast<int16_t>(row.key));
    response.api_keys.push_back(
        {static_cast<int16_t>(row.key), api.advertised_min_version, api.advertised_max_version});
  }
}

// A feature that is spoken by an API is here when that API is.
bool IsHere(const Feature& feature) {
  return feature.name != kGroupVersionFeature ||
         FindHandled(static_cast<int16_t>(kafka::ApiKey::kConsumerGroupHeartbeat)) != nullptr;
}

void ListFeatures(const MetadataImage& image, int16_t version, ApiVersionsResponse& response) {
  for (const Feature& feature : SupportedFeatures()) {
    if (!IsHere(feature)) continue;
    const std::string name(feature.name);
    if (feature.min > 0 || version >= kFirstVersionWithLevelZero) {
      response.supported_features.push_back({name, feature.min, feature.max});
    }
    const int16_t level = FeatureLevelOf(image, feature.name);
    if (level > 0) response.finalized_features.push_back({name, level, level});
  }
  response.finalized_features_epoch = image.applied_index().value();
}

// KIP-1242: a client says whom it believes to talk to. Addresses are given to others: one that
// finds another broker there is to ask anew where its cluster is.
ErrorCode CheckAddressee(const ApiVersionsRequest& message, const Broker& broker) {
  const bool names_node = message.node_id != ApiVersionsRequest().node_id;
  if (message.cluster_id.has_value() != names_node) return ErrorCode::kInvalidRequest;
  if (!names_node || (*message.cluster_id == broker.image()->cluster_id() &&
                      message.node_id == broker.config().node_id.value())) {
    return ErrorCode::kNone;
  }
  return ErrorCode::kRebootstrapRequired;
}

}  // namespace

void HandleApiVersions(RequestPtr request) {
  ApiVersionsResponse response;
  if (request->version() < ApiVersionsRequest::kMinVersion ||
      request->version() > ApiVersionsRequest::kMaxVersion) {
    response.error_code = ErrorCode::kUnsupportedVersion;
    ListApis(/*client_software=*/"", response);
    return request->AnswerAs(response, 0);
  }
  const auto message = request->Decode<ApiVersionsRequest>();
  if (!message.has_value()) return;
  response.error_code = CheckAddressee(*message, request->broker());
  if (request->version() >= kFirstVersionWithClientName &&
      (!ValidSoftware(message->client_software_name) ||
       !ValidSoftware(message->client_software_version))) {
    response.error_code = ErrorCode::kInvalidRequest;
  }
  if (response.error_code != ErrorCode::kNone) return request->Answer(response);
  request->caller().software->is_java = message->client_software_name == "apache-kafka-java";
  request->caller().software->is_librdkafka = IsLibrdkafka(message->client_software_name);
  if (request->version() >= kFirstVersionWithClientName) {
    request->caller().software->counted =
        request->services().software.Add(request->caller().listener, message->client_software_name,
                                         message->client_software_version);
  }
  ListApis(message->client_software_name, response);
  ListFeatures(*request->broker().image(), request->version(), response);
  request->Answer(response);
}

}  // namespace garam
