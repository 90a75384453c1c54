#include "client/schemas/record_codec.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "client/formats/codec.h"
#include "client/formats/primitives.h"
#include "client/schemas/framing.h"
#include "client/schemas/internal_topics.h"
#include "client/schemas/local_schema.h"
#include "client/schemas/registry.h"
#include "common/status.h"

namespace garam::schemas {
namespace {

using State = Decoded::State;

constexpr size_t kInternalBytesMax = size_t{1} << 20;
// A codec asks the cache again after this many records, so that it sees a schema being replaced.
constexpr int kReusesMax = 1'000;

std::optional<formats::Primitive> PrimitiveOf(Format format) {
  switch (format) {
    case Format::kAuto:
    case Format::kBytes:
      break;
    case Format::kShort:
      return formats::Primitive::kShort;
    case Format::kInt:
      return formats::Primitive::kInt;
    case Format::kLong:
      return formats::Primitive::kLong;
    case Format::kFloat:
      return formats::Primitive::kFloat;
    case Format::kDouble:
      return formats::Primitive::kDouble;
    case Format::kUuid:
      return formats::Primitive::kUuid;
  }
  return std::nullopt;
}

// JSON has no numbers for NaN and the infinities, so they are strings, like a UUID.
absl::StatusOr<std::string> PrimitiveJson(formats::Primitive type, std::string_view bytes) {
  ASSIGN_OR_RETURN(const std::string text, formats::DecodePrimitive(type, bytes));
  const bool is_number = type != formats::Primitive::kUuid && absl::ascii_isdigit(text.back());
  return is_number ? text : fmt::format("\"{}\"", text);
}

std::string_view FormatNameOf(const formats::Schema& schema) {
  if (schema.type() == formats::SchemaType::kAvro) return "avro";
  return schema.type() == formats::SchemaType::kProtobuf ? "protobuf" : "json";
}

bool IsInternal(const Payload& payload) {
  return payload.topic == kOffsetsTopic || payload.topic == kTransactionsTopic;
}

absl::StatusOr<std::string> InternalPayloadJson(const Payload& payload, Decoded& decoded) {
  decoded.format = "internal";
  if (payload.bytes.size() > kInternalBytesMax) {
    return absl::ResourceExhaustedError("internal records over 1 MiB are not decoded");
  }
  ASSIGN_OR_RETURN(InternalJson result,
                   payload.part == Part::kKey
                       ? DecodeInternalKey(payload.topic, payload.bytes)
                       : DecodeInternalValue(payload.topic, payload.key, payload.bytes));
  decoded.schema_name = result.name;
  return std::move(result.json);
}

// With a schema ID, Confluent's serializers write a value of the Avro schema "bytes" without its
// length.
bool OmitsLength(const formats::Schema& schema) {
  return schema.type() == formats::SchemaType::kAvro && schema.name() == "bytes";
}

std::string WithAvroLength(std::string_view bytes) {
  std::string payload;
  formats::AppendUnsigned(uint64_t{bytes.size()} << 1, payload);
  return payload.append(bytes);
}

void RemoveAvroLength(std::string& payload) {
  const auto last = std::ranges::find_if(payload, [](uint8_t byte) { return byte < 0x80; });
  payload.erase(payload.begin(), last + 1);
}

// The schema of a payload, and the payload without its frame.
struct Body {
  absl::StatusOr<std::string> Decode() const {
    return lacks_length ? schema->Decode(WithAvroLength(bytes)) : schema->Decode(bytes);
  }

  absl::StatusOr<std::string> Correct(std::string_view json) const {
    if (!lacks_length) return schema->Correct(bytes, json);
    ASSIGN_OR_RETURN(std::string corrected, schema->Correct(WithAvroLength(bytes), json));
    RemoveAvroLength(corrected);
    return corrected;
  }

  formats::SchemaPtr schema{};
  std::string_view bytes{};
  bool lacks_length = false;
};

absl::StatusOr<Body> BodyOf(const Payload& payload, Frame frame, formats::SchemaPtr schema,
                            bool uses_indexes) {
  const bool lacks_indexes = frame.is_in_header && frame.rest.empty();
  if (schema->type() == formats::SchemaType::kProtobuf && !lacks_indexes) {
    ASSIGN_OR_RETURN(const std::vector<int32_t> indexes, TakeMessageIndexes(frame.rest));
    if (uses_indexes) {
      ASSIGN_OR_RETURN(schema, schema->MessageAt(indexes));
    }
  }
  const bool lacks_length = OmitsLength(*schema);
  return Body{std::move(schema), frame.is_in_header ? payload.bytes : frame.rest, lacks_length};
}

// Only Avro is ambiguous: a payload without a frame can also begin with a zero byte.
bool IsBareAvro(const formats::Schema& schema, const Payload& payload, const Frame& frame) {
  return schema.type() == formats::SchemaType::kAvro && !frame.is_in_header &&
         !schema.Decode(frame.rest).ok() && schema.Decode(payload.bytes).ok();
}

}  // namespace

class RecordCodec::Impl {
 public:
  explicit Impl(CodecOptions options) : options_(std::move(options)) {
    allowances_.fill({.is_unlimited = options_.is_patient});
  }

  Duration waited() const { return allowances_[0].waited + allowances_[1].waited; }

  absl::StatusOr<Found> Find(const Query& query, Part part = Part::kValue) {
    Allowance& allowance = allowances_[static_cast<size_t>(part)];
    if (options_.registry != nullptr) return options_.registry->Find(query, allowance);
    return absl::FailedPreconditionError(fmt::format(
        "a schema registry is needed for {}, but none is configured", query.description));
  }

  // Nothing if the payload has no schema. Describes the schema in `decoded`, as far as it is known.
  absl::StatusOr<std::optional<Body>> Open(const Payload& payload, Decoded& decoded) {
    ASSIGN_OR_RETURN(std::optional<Frame> frame, FrameOf(payload));
    const LocalSchema* const file =
        (payload.part == Part::kKey ? options_.key_schema : options_.value_schema).get();
    if (file == nullptr && !frame) return std::nullopt;
    if (file != nullptr && frame && IsBareAvro(*file->schema, payload, *frame)) frame.reset();
    Body body{file != nullptr ? file->schema : nullptr, payload.bytes};
    if (frame) {
      decoded.schema_id = frame->id;
      if (!frame->id) decoded.schema_guid = frame->guid.ToHyphenated();
      if (file == nullptr) {
        ASSIGN_OR_RETURN(body.schema, SchemaOf(*frame, payload.part));
      }
      decoded.format = FormatNameOf(*body.schema);
      ASSIGN_OR_RETURN(
          body, BodyOf(payload, *frame, body.schema, file == nullptr || !file->is_message_named));
    }
    decoded.format = FormatNameOf(*body.schema);
    decoded.schema_name = body.schema->name();
    return body;
  }

  absl::StatusOr<Found> Choose(const SchemaChoice& choice) {
    if (choice.id && *choice.id <= 0) return absl::InvalidArgumentError("a schema ID is positive");
    if (choice.file != nullptr) return Found{choice.file->schema, choice.id.value_or(0)};
    if (choice.id.has_value() == !choice.subject.empty() || (choice.id && choice.version)) {
      return absl::InvalidArgumentError("choose a schema either by its subject or by its ID");
    }
    const Query query =
        choice.id ? Query::OfId(*choice.id) : Query::OfVersion(choice.subject, choice.version);
    if (const auto known = chosen_.find(query.path); known != chosen_.end()) return known->second;
    ASSIGN_OR_RETURN(Found found, Find(query));
    found.id = choice.id.value_or(found.id);
    return chosen_[query.path] = std::move(found);
  }

 private:
  // The last schema of a part. Successive records tend to have the same one.
  struct Recent {
    std::optional<int32_t> id{};
    Uuid guid{};
    formats::SchemaPtr schema{};
    int reuses_left = 0;
  };

  absl::StatusOr<formats::SchemaPtr> SchemaOf(const Frame& frame, Part part) {
    Recent& recent = recent_[static_cast<size_t>(part)];
    if (recent.reuses_left == 0 || recent.id != frame.id || recent.guid != frame.guid) {
      ASSIGN_OR_RETURN(Found found,
                       Find(frame.id ? Query::OfId(*frame.id) : Query::OfGuid(frame.guid), part));
      recent = {frame.id, frame.guid, std::move(found.schema), kReusesMax};
    }
    --recent.reuses_left;
    return recent.schema;
  }

  const CodecOptions options_;
  std::array<Allowance, 2> allowances_;  // By Part.
  std::array<Recent, 2> recent_;         // By Part.
  std::map<std::string, Found> chosen_;  // By path.
};

absl::StatusOr<Format> FormatNamed(std::string_view name) {
  const auto* const found = std::ranges::find(kFormatNames, name);
  if (found != std::end(kFormatNames)) return static_cast<Format>(found - kFormatNames);
  return absl::InvalidArgumentError(
      fmt::format("unknown format '{}'; the formats are {}", name, fmt::join(kFormatNames, ", ")));
}

Payload PayloadOf(std::string_view topic, const browse::Contents& contents, Part part) {
  return {.topic = topic,
          .part = part,
          .bytes = part == Part::kKey ? *contents.key : *contents.value,
          .headers = contents.headers,
          .key = contents.key ? std::string_view(*contents.key) : std::string_view()};
}

RecordCodec::RecordCodec(CodecOptions options)
    : impl_(std::make_unique<Impl>(std::move(options))) {}
RecordCodec::~RecordCodec() = default;

Decoded RecordCodec::Decode(const Payload& payload, Format format) {
  Decoded decoded;
  const auto finish = [&decoded](absl::StatusOr<std::string> json) {
    decoded.state = json.ok() ? State::kDecoded : State::kFailed;
    if (json.ok()) {
      decoded.json = *std::move(json);
    } else {
      decoded.reason = std::string(json.status().message());
      decoded.is_temporary = absl::IsUnavailable(json.status());
    }
  };
  if (const auto primitive = PrimitiveOf(format)) {
    decoded.format = kFormatNames[static_cast<size_t>(format)];
    finish(PrimitiveJson(*primitive, payload.bytes));
  } else if (format == Format::kAuto && IsInternal(payload)) {
    finish(InternalPayloadJson(payload, decoded));
  } else if (format == Format::kAuto) {
    const absl::StatusOr<std::optional<Body>> body = impl_->Open(payload, decoded);
    if (!body.ok()) {
      finish(body.status());
    } else if (body->has_value()) {
      finish((*body)->Decode());
    }
  }
  return decoded;
}

DecodedRecord RecordCodec::DecodeRecord(std::string_view topic, const browse::Contents& contents,
                                        RecordFormats formats) {
  const auto decode = [&](Part part, Format format) {
    return Decode(PayloadOf(topic, contents, part), format);
  };
  return {.key = contents.key ? decode(Part::kKey, formats.key) : Decoded{},
          .value = contents.value ? decode(Part::kValue, formats.value) : Decoded{}};
}

DecodedRecord RecordCodec::DecodeRecord(const client::Record& record, RecordFormats formats) {
  std::vector<browse::Header> headers;
  for (const auto& [name, value] : record.headers) {
    if (name != SchemaHeaderOf(Part::kKey) && name != SchemaHeaderOf(Part::kValue)) continue;
    headers.push_back({std::string(name), std::optional<std::string>(value)});
  }
  const auto decode = [&](Part part, std::string_view bytes, Format format) {
    return Decode({record.topic, part, bytes, headers, record.key.value_or("")}, format);
  };
  return {.key = record.key ? decode(Part::kKey, *record.key, formats.key) : Decoded{},
          .value = record.value ? decode(Part::kValue, *record.value, formats.value) : Decoded{}};
}

std::chrono::nanoseconds RecordCodec::waited() const { return impl_->waited(); }

absl::StatusOr<Encoded> RecordCodec::Encode(const SchemaChoice& choice, std::string_view json) {
  ASSIGN_OR_RETURN(Found found, impl_->Choose(choice));
  if (!choice.message.empty()) {
    ASSIGN_OR_RETURN(found.schema, found.schema->MessageNamed(choice.message));
  }
  const formats::Schema& schema = *found.schema;
  Encoded encoded{.format = FormatNameOf(schema),
                  .schema_name = schema.name(),
                  .is_validated = schema.validates()};
  ASSIGN_OR_RETURN(encoded.bytes, schema.Encode(json));
  if (found.id <= 0) return encoded;
  const std::vector<int32_t> indexes = schema.message_indexes();
  if (schema.type() == formats::SchemaType::kProtobuf && indexes.empty()) {
    return absl::InvalidArgumentError(
        fmt::format("schema ID {} only imports the message {}; choose the schema that defines it",
                    found.id, schema.name()));
  }
  // A reader could take ambiguous indexes for another message.
  if (indexes.size() > 1) RETURN_IF_ERROR(schema.MessageAt(indexes).status());
  if (OmitsLength(schema)) RemoveAvroLength(encoded.bytes);
  encoded.schema_id = found.id;
  encoded.bytes.insert(0, PrefixOf(found.id, indexes));
  return encoded;
}

absl::StatusOr<Encoded> RecordCodec::Correct(const Payload& original, std::string_view json,
                                             Format format) {
  if (const auto primitive = PrimitiveOf(format)) {
    ASSIGN_OR_RETURN(std::string bytes, EncodePrimitive(format, json));
    const bool is_same =
        PrimitiveJson(*primitive, bytes) == PrimitiveJson(*primitive, original.bytes);
    return Encoded{.bytes = is_same ? std::string(original.bytes) : std::move(bytes)};
  }
  std::optional<Body> body;
  Decoded description;
  if (format == Format::kAuto && !IsInternal(original)) {
    ASSIGN_OR_RETURN(body, impl_->Open(original, description));
  }
  if (!body) return absl::FailedPreconditionError("the record has no schema to encode it with");
  ASSIGN_OR_RETURN(const std::string corrected, body->Correct(json));
  const std::string_view frame =
      original.bytes.substr(0, original.bytes.size() - body->bytes.size());
  return Encoded{.bytes = std::string(frame) + corrected,
                 .format = description.format,
                 .schema_id = description.schema_id,
                 .schema_name = std::move(description.schema_name),
                 .is_validated = body->schema->validates()};
}

absl::StatusOr<std::vector<std::string>> RecordCodec::Subjects() {
  ASSIGN_OR_RETURN(Found found, impl_->Find(Query::OfSubjects()));
  return std::move(found.subjects);
}

absl::StatusOr<std::string> EncodePrimitive(Format format, std::string_view json) {
  const auto primitive = PrimitiveOf(format);
  if (!primitive) return absl::InvalidArgumentError("the format is not a number or a UUID");
  while (!json.empty() && absl::ascii_isspace(json.front())) json.remove_prefix(1);
  while (!json.empty() && absl::ascii_isspace(json.back())) json.remove_suffix(1);
  if (json.size() >= 2 && json.front() == '"' && json.back() == '"') {
    json = json.substr(1, json.size() - 2);
  }
  return formats::EncodePrimitive(*primitive, json);
}

}  // namespace garam::schemas
