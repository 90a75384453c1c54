#include "console/api/record_renderer.h"

#include <utility>

#include "common/text/utf8_prefix.h"
#include "console/api/record_json.h"

namespace garam::console {
namespace {

boost::json::object DecodedJson(schemas::Decoded decoded, size_t bytes_max) {
  boost::json::object json;
  if (!decoded.format.empty()) json["format"] = decoded.format;
  if (decoded.schema_id) json["schema_id"] = *decoded.schema_id;
  if (!decoded.schema_guid.empty()) json["schema_guid"] = decoded.schema_guid;
  if (!decoded.schema_name.empty())
    json["schema_name"] = Utf8Prefix(decoded.schema_name, bytes_max);
  if (decoded.state == schemas::Decoded::State::kDecoded) {
    json["json"] = BytesJson(std::move(decoded.json), bytes_max);
  } else {
    json["reason"] = Utf8Prefix(decoded.reason, bytes_max);
    json["is_temporary"] = decoded.is_temporary;
  }
  return json;
}

}  // namespace

absl::StatusOr<schemas::Format> FormatIn(const Input& input, std::string_view name) {
  ASSIGN_OR_RETURN(const std::string text, input.Or<std::string>(name, "auto"));
  return schemas::FormatNamed(text);
}

absl::StatusOr<schemas::RecordFormats> FormatsIn(const Input& input) {
  schemas::RecordFormats formats;
  ASSIGN_OR_RETURN(formats.key, FormatIn(input, "key_format"));
  ASSIGN_OR_RETURN(formats.value, FormatIn(input, "value_format"));
  return formats;
}

void AddDecodedJson(schemas::DecodedRecord decoded, size_t bytes_max, boost::json::object& json) {
  const auto add = [&](std::string_view name, schemas::Decoded& part) {
    if (part.state == schemas::Decoded::State::kPlain) return;
    json[name] = DecodedJson(std::move(part), bytes_max);
  };
  add("decoded_key", decoded.key);
  add("decoded_value", decoded.value);
}

RecordRenderer::RecordRenderer(const Call& call, std::string topic, schemas::RecordFormats formats)
    : call_(call),
      topic_(std::move(topic)),
      formats_(formats),
      codec_({.registry = call.registry.IfAllowed()}) {}

schemas::DecodedRecord RecordRenderer::Decode(const browse::Contents& contents,
                                              const browse::Parts& parts) {
  constexpr auto kBytes = schemas::Format::kBytes;
  schemas::DecodedRecord decoded = codec_.DecodeRecord(
      topic_, contents, {parts.key ? formats_.key : kBytes, parts.value ? formats_.value : kBytes});
  if (decoded.key.has_schema_id() || decoded.value.has_schema_id()) call_.registry.Want();
  if (decoded.key.is_temporary || decoded.value.is_temporary) awaits_schemas_ = true;
  return decoded;
}

schemas::DecodedRecord RecordRenderer::DecodeRest(const browse::Contents& contents,
                                                  const browse::Parts& parts,
                                                  schemas::DecodedRecord decoded) {
  schemas::DecodedRecord rest = Decode(contents, {.key = !parts.key, .value = !parts.value});
  return {std::move(parts.key ? decoded.key : rest.key),
          std::move(parts.value ? decoded.value : rest.value)};
}

boost::json::object RecordRenderer::Json(const browse::Record& record, size_t bytes_max) {
  boost::json::object json = RecordJson(record, bytes_max);
  AddDecodedJson(Decode(record.contents), bytes_max, json);
  return json;
}

}  // namespace garam::console
