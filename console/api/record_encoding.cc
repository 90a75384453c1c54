#include "console/api/record_encoding.h"

#include <fmt/format.h>

#include <boost/json/array.hpp>
#include <utility>
#include <vector>

#include "client/admin/topic_offsets.h"
#include "console/api/record_json.h"
#include "console/api/record_renderer.h"

namespace garam::console {
namespace {

// A look-up keeps its subject in memory after the request has ended.
constexpr size_t kSubjectBytesMax = 1'024;

// No Kafka request is involved, so the handler has to check the right itself.
absl::Status CheckMayProduce(const Call& call) {
  ASSIGN_OR_RETURN(const auto name, call.input.Required<std::string>("topic"));
  ASSIGN_OR_RETURN(const admin::TopicsByName topics, admin::ReadTopicsByName(call.client, {name}));
  const admin::Topic& topic = topics.at(name);
  RETURN_IF_ERROR(client::ErrorOf(topic));
  if (admin::IncludesOperation(topic.topic_authorized_operations, AclOperation::kWrite)) {
    return absl::OkStatus();
  }
  return client::KafkaError(kafka::ErrorCode::kTopicAuthorizationFailed,
                            fmt::format("This needs Write on the topic {}.", name));
}

schemas::RecordCodec CodecWithRegistry(const Call& call) {
  call.registry.Want();
  return schemas::RecordCodec({.registry = call.registry.IfAllowed()});
}

boost::json::object EncodedJson(const std::string& bytes) {
  return {{"bytes", Base64Json(bytes, bytes.size())}};
}

}  // namespace

Result ListSchemaSubjects(const Call& call) {
  RETURN_IF_ERROR(CheckMayProduce(call));
  ASSIGN_OR_RETURN(const std::vector<std::string> subjects, CodecWithRegistry(call).Subjects());
  boost::json::object json;
  json["subjects"] = boost::json::array(subjects.begin(), subjects.end());
  return json;
}

Result EncodeRecordPart(const Call& call) {
  RETURN_IF_ERROR(CheckMayProduce(call));
  ASSIGN_OR_RETURN(const auto text, call.input.Required<std::string>("json"));
  ASSIGN_OR_RETURN(const schemas::Format format, FormatIn(call.input, "format"));
  if (format == schemas::Format::kBytes) return call.input.Invalid("format", "other than bytes");
  if (format != schemas::Format::kAuto) {
    ASSIGN_OR_RETURN(const std::string bytes, schemas::EncodePrimitive(format, text));
    return EncodedJson(bytes);
  }
  schemas::SchemaChoice choice;
  ASSIGN_OR_RETURN(choice.subject, call.input.Required<std::string>("subject"));
  if (choice.subject.empty() || choice.subject.size() > kSubjectBytesMax) {
    return call.input.Invalid("subject", fmt::format("a name of 1 to {} bytes", kSubjectBytesMax));
  }
  ASSIGN_OR_RETURN(choice.version, call.input.Optional<int32_t>("version"));
  ASSIGN_OR_RETURN(choice.message, call.input.Or<std::string>("message", ""));
  ASSIGN_OR_RETURN(const schemas::Encoded encoded, CodecWithRegistry(call).Encode(choice, text));
  boost::json::object json = EncodedJson(encoded.bytes);
  json["format"] = encoded.format;
  if (encoded.schema_id) json["schema_id"] = *encoded.schema_id;
  if (!encoded.schema_name.empty()) json["schema_name"] = encoded.schema_name;
  json["is_validated"] = encoded.is_validated;
  return json;
}

Result CorrectedPart(const Call& call, const std::string& topic, const browse::Contents& original) {
  ASSIGN_OR_RETURN(const auto name, call.input.Required<std::string>("part"));
  ASSIGN_OR_RETURN(const auto text, call.input.Required<std::string>("json"));
  ASSIGN_OR_RETURN(const schemas::Format format, FormatIn(call.input, "format"));
  if (name != "key" && name != "value") return call.input.Invalid("part", "key or value");
  const bool is_key = name == "key";
  if (!(is_key ? original.key : original.value)) {
    return absl::FailedPreconditionError(fmt::format("The record has no {} to correct.", name));
  }
  const schemas::Payload payload =
      schemas::PayloadOf(topic, original, is_key ? schemas::Part::kKey : schemas::Part::kValue);
  schemas::RecordCodec codec =
      format == schemas::Format::kAuto ? CodecWithRegistry(call) : schemas::RecordCodec({});
  ASSIGN_OR_RETURN(const schemas::Encoded corrected, codec.Correct(payload, text, format));
  boost::json::object json = EncodedJson(corrected.bytes);
  json["is_validated"] = corrected.is_validated;
  return json;
}

}  // namespace garam::console
