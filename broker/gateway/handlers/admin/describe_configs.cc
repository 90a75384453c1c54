// DescribeConfigs: from the registry, this broker's configuration and its image.
#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "broker/config/config_view.h"
#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/admin/config_resources.h"
#include "broker/gateway/handlers/admin/logger_configs.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/large_response.h"
#include "coordinator/metadata/image/topic_name.h"
#include "proto/kafka/describe_configs.h"

namespace garam {
namespace {

using kafka::DescribeConfigsRequest;
using kafka::DescribeConfigsResponse;
using Resource = DescribeConfigsRequest::DescribeConfigsResource;
using ResourceAnswer = DescribeConfigsResponse::DescribeConfigsResult;
using Shown = absl::StatusOr<std::vector<ShownConfig>>;

// The protocol's numbers of types.
int8_t TypeNumber(ConfigType type) {
  switch (type) {
    case ConfigType::kBoolean:
      return 1;
    case ConfigType::kString:
      return 2;
    case ConfigType::kInt:
      return 3;
    case ConfigType::kShort:
      return 4;
    case ConfigType::kLong:
      return 5;
    case ConfigType::kDouble:
      return 6;
    case ConfigType::kList:
      return 7;
    case ConfigType::kClass:
      return 8;
    case ConfigType::kPassword:
      return 9;
  }
  return 0;
}

// Whether the resource is this very broker. `or_empty`: what else it might have been called.
absl::Status CheckOwn(const Broker& broker, const std::string& name, const char* or_empty) {
  int32_t number = 0;
  if (!absl::SimpleAtoi(name, &number)) {
    return InvalidRequest(absl::StrCat("Broker id must be an integer, but it is: ", name));
  }
  const int32_t own = broker.config().node_id.value();
  if (number == own) return absl::OkStatus();
  return InvalidRequest(
      absl::StrCat("Unexpected broker id, expected ", own, or_empty, " but received ", name));
}

Shown ShowTopic(const Broker& broker, const MetadataImage& image, const std::string& name) {
  RETURN_IF_ERROR(CheckTopicName(name));
  const std::shared_ptr<const TopicImage> topic = image.FindTopic(name);
  if (topic == nullptr) return MakeError(Errc::kUnknownTopic, "the topic does not exist");
  return ShowTopicConfigs(*topic, image, broker.config());
}

Shown Show(const Broker& broker, const MetadataImage& image, const Resource& resource) {
  const std::string name(resource.resource_name);
  switch (static_cast<ConfigResource>(resource.resource_type)) {
    case ConfigResource::kTopic:
      return ShowTopic(broker, image, name);
    case ConfigResource::kBroker:
      if (name.empty()) return ShowDefaultBrokerConfigs(image);
      RETURN_IF_ERROR(CheckOwn(broker, name, " or empty string,"));
      return ShowBrokerConfigs(image, broker.config());
    case ConfigResource::kBrokerLogger:
      if (name.empty()) return InvalidRequest("Broker id must not be empty");
      RETURN_IF_ERROR(CheckOwn(broker, name, ""));
      return ShowLoggers();
    case ConfigResource::kClientMetrics:
      if (name.empty()) return InvalidRequest("Client metrics subscription name must not be empty");
      return ShowResourceConfigs(ConfiguredKind::kClientMetrics, name, image, broker.config());
    case ConfigResource::kGroup:
      if (name.empty()) return InvalidRequest("Group name must not be empty");
      return ShowResourceConfigs(ConfiguredKind::kGroup, name, image, broker.config());
  }
  return InvalidRequest(
      absl::StrCat("Unsupported resource type: ", static_cast<int>(resource.resource_type)));
}

void Put(ShownConfig shown, const DescribeConfigsRequest& message, ResourceAnswer& result) {
  auto& config = result.configs.emplace_back();
  config.name = std::move(shown.config.name);
  config.value = shown.config.sensitive ? std::nullopt : std::move(shown.config.value);
  config.read_only = shown.config.read_only;
  config.config_source = static_cast<int8_t>(shown.config.source);
  config.is_sensitive = shown.config.sensitive;
  config.config_type = TypeNumber(shown.type);
  config.documentation = std::nullopt;
  if (message.include_documentation) config.documentation = std::string(shown.doc);
  if (!message.include_synonyms) return;
  for (ConfigSynonym& from : shown.synonyms) {
    auto& synonym = config.synonyms.emplace_back();
    synonym.name = std::move(from.name);
    synonym.value = shown.config.sensitive ? std::nullopt : std::move(from.value);
    synonym.source = static_cast<int8_t>(from.source);
  }
}

// No keys are all keys, as null is.
std::set<std::string_view> KeysOf(const Resource& resource) {
  if (!resource.configuration_keys.has_value()) return {};
  return {resource.configuration_keys->begin(), resource.configuration_keys->end()};
}

size_t BytesOf(const ShownConfig& shown) {
  return sizeof(shown) + shown.config.value.value_or("").size() + shown.doc.size() +
         shown.synonyms.size() * sizeof(ConfigSynonym);
}

constexpr size_t kResourcesPerTurn = 20;
// What one takes while the answer is made, more or less.
constexpr size_t kResourceBytes = 8 << 10;

class DescribeConfigsOperation : public std::enable_shared_from_this<DescribeConfigsOperation> {
 public:
  DescribeConfigsOperation(RequestPtr request, DescribeConfigsRequest message)
      : request_(std::move(request)),
        message_(std::move(message)),
        image_(request_->broker().image()),
        bytes_left_(request_->services().memory->answers.bytes_max() / 2) {}

  void Start() {
    WithResponseMemory(request_, message_.resources.size() * kResourceBytes,
                       [self = shared_from_this()] {
                         RunInChunks(self->request_, [self] { return self->DescribeSome(); });
                       });
  }

 private:
  // False: that was it, and is answered.
  bool DescribeSome() {
    const size_t end = std::min(message_.resources.size(), next_ + kResourcesPerTurn);
    for (; next_ < end; ++next_) Describe(message_.resources[next_]);
    if (next_ < message_.resources.size()) return true;
    request_->Answer(response_);
    return false;
  }

  // An answer is a thousand times as long as a question: no question counts twice, and names that
  // nobody has, as those of groups may be, do not count without end.
  Shown ShowOnce(const Resource& resource) {
    RETURN_IF_ERROR(
        CheckAccess(*request_, AclOperation::kDescribeConfigs,
                    AclResourceOfConfigs(resource.resource_type, resource.resource_name)));
    if (!seen_.emplace(resource.resource_type, resource.resource_name).second)
      return InvalidRequest("Each resource must appear at most once.");
    if (bytes_left_ == 0) {
      return InvalidRequest("The response would be too large: request fewer resources.");
    }
    return Show(request_->broker(), *image_, resource);
  }

  void Describe(const Resource& resource) {
    ResourceAnswer& result = response_.results.emplace_back();
    result.resource_type = resource.resource_type;
    result.resource_name = resource.resource_name;
    result.error_message = std::nullopt;
    Shown shown = ShowOnce(resource);
    result.error_code = ToErrorCode(shown.status());
    if (!shown.ok()) {
      result.error_message = std::string(shown.status().message());
      return;
    }
    const std::set<std::string_view> keys = KeysOf(resource);
    for (ShownConfig& config : *shown) {
      if (!keys.empty() && !keys.contains(config.config.name)) continue;
      bytes_left_ -= std::min(bytes_left_, BytesOf(config));
      Put(std::move(config), message_, result);
    }
  }

  const RequestPtr request_;
  const DescribeConfigsRequest message_;  // Its strings live in the request.
  const std::shared_ptr<const MetadataImage> image_;
  DescribeConfigsResponse response_;
  std::set<std::pair<int8_t, std::string_view>> seen_;
  size_t next_ = 0;
  size_t bytes_left_;
};

}  // namespace

void HandleDescribeConfigs(RequestPtr request) {
  auto message = request->Decode<DescribeConfigsRequest>();
  if (!message.has_value()) return;
  std::make_shared<DescribeConfigsOperation>(std::move(request), *std::move(message))->Start();
}

}  // namespace garam
