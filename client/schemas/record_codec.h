// Converts the key or the value of a record between its bytes and JSON (docs/schemas.md).
//
// Make one RecordCodec for each scan or request: it bounds the look-ups in the registry and the
// time spent waiting for them.
//
// Threads:   one.
// Ownership: the registry outlives the codec.
// Errors:    kInvalidArgument for JSON that does not fit the schema, kNotFound for an unknown
//            schema, kFailedPrecondition without a registry or for a refused correction, and
//            kUnavailable if the registry does not respond in time or rejects the login.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "client/browse/filter.h"
#include "client/browse/record.h"
#include "client/core/record.h"

namespace garam::schemas {

class Registry;
class LocalSchema;

enum class Part : uint8_t { kKey, kValue };

// How the user wants the bytes to be read.
enum class Format : uint8_t {
  kAuto,   // With the schema that the record identifies, or as a record of an internal topic.
  kBytes,  // Not decoded.
  // As Kafka's serializers write them.
  kShort,
  kInt,
  kLong,
  kFloat,
  kDouble,
  kUuid,
};

// By Format.
inline constexpr std::string_view kFormatNames[] = {"auto", "bytes", "short",  "int",
                                                    "long", "float", "double", "uuid"};

// The error lists the names.
absl::StatusOr<Format> FormatNamed(std::string_view name);

struct RecordFormats {
  Format key = Format::kAuto;
  Format value = Format::kAuto;
};

// A key or a value, with the parts of its record that say how to read it.
struct Payload {
  std::string_view topic{};
  Part part = Part::kValue;
  std::string_view bytes{};
  std::span<const browse::Header> headers{};
  std::string_view key{};  // In an internal topic, the key gives the type of the value.
};

// The part must not be null. The result refers to the arguments.
Payload PayloadOf(std::string_view topic, const browse::Contents& contents, Part part);

struct Decoded {
  enum class State : uint8_t {
    kPlain,    // There is nothing to decode. Show the bytes as text or as binary data.
    kDecoded,  // `json` has the contents.
    kFailed,   // Show the bytes with `reason`. Without a registry, only the schema's ID is known.
  };

  bool has_schema_id() const { return schema_id.has_value() || !schema_guid.empty(); }

  State state = State::kPlain;
  std::string json{};
  // "avro", "protobuf", "json" (JSON Schema), "internal", or the name of a primitive Format.
  // Empty if it is unknown.
  std::string_view format{};
  std::optional<int32_t> schema_id{};
  std::string schema_guid{};  // If a header has the GUID instead of an ID.
  std::string schema_name{};  // The Avro type or the Protobuf message. It may be empty.
  std::string reason{};
  bool is_temporary = false;  // A later scan may succeed: the registry was slow, or unavailable.
};

// Either `subject` or `id` is set, unless there is a `file`.
struct SchemaChoice {
  std::string subject{};
  std::optional<int32_t> version{};  // The subject's version. By default, the latest one.
  std::optional<int32_t> id{};
  std::string message{};  // The full name of a Protobuf message. By default, the first one.
  // Replaces the registry. Without `id`, the bytes have no schema ID in front.
  std::shared_ptr<const LocalSchema> file{};
};

struct Encoded {
  std::string bytes{};  // With the schema's ID in front.
  std::string_view format{};
  std::optional<int32_t> schema_id{};
  std::string schema_name{};
  bool is_validated = true;  // False for JSON Schema: only the syntax of the JSON is checked.
};

struct CodecOptions {
  Registry* registry = nullptr;
  // For commands: waits for each look-up until it ends, and does not limit their number. Otherwise
  // the codec starts at most 32 look-ups for keys, and waits at most 2 seconds for them together.
  // Values have the same allowance, because numeric keys often look like schema IDs.
  bool is_patient = false;
  // Schemas from files, which Format::kAuto uses instead of the registry.
  std::shared_ptr<const LocalSchema> key_schema{};
  std::shared_ptr<const LocalSchema> value_schema{};
};

// The key and the value of one record.
struct DecodedRecord {
  bool has_failed() const {
    return key.state == Decoded::State::kFailed || value.state == Decoded::State::kFailed;
  }
  // For a filter. The result refers to this object.
  browse::DecodedTexts texts() const {
    return {.key = key.state == Decoded::State::kDecoded ? &key.json : nullptr,
            .value = value.state == Decoded::State::kDecoded ? &value.json : nullptr};
  }

  Decoded key{};
  Decoded value{};
};

class RecordCodec {
 public:
  explicit RecordCodec(CodecOptions options);
  ~RecordCodec();

  Decoded Decode(const Payload& payload, Format format = Format::kAuto);

  // Decodes the key and the value. A null one is kPlain.
  DecodedRecord DecodeRecord(std::string_view topic, const browse::Contents& contents,
                             RecordFormats formats = {});
  DecodedRecord DecodeRecord(const client::Record& record, RecordFormats formats = {});

  // The time that the codec has spent waiting for the registry.
  std::chrono::nanoseconds waited() const;

  // Never registers a schema. A codec looks up the latest version of a subject only once.
  absl::StatusOr<Encoded> Encode(const SchemaChoice& choice, std::string_view json);

  // Returns the bytes that replace `original`, given an edited copy of its Decoded::json. They have
  // the same schema and framing, so the record must keep its headers. If the JSON has the same
  // contents as before, the bytes are the same too.
  absl::StatusOr<Encoded> Correct(const Payload& original, std::string_view json,
                                  Format format = Format::kAuto);

  // The registry's subjects, sorted.
  absl::StatusOr<std::vector<std::string>> Subjects();

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

// Encodes a JSON number, or a UUID with or without quotes. `format` is not kAuto or kBytes.
absl::StatusOr<std::string> EncodePrimitive(Format format, std::string_view json);

}  // namespace garam::schemas
