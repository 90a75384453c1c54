// Converts the payload of a record between Avro, Protobuf or JSON and JSON text
// (docs/design/schemas.md). A payload has no framing: no magic byte, schema ID or message indexes.
//
// Schemas and payloads are untrusted. Every call is bounded by limits.h, and performs no I/O.
//
// Threads: any; a Schema is immutable.
// Errors: a message for the user, with the path of the field. It can quote the input, so escape it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/status.h"

namespace garam::formats {

enum class SchemaType { kAvro, kProtobuf, kJson };

// A schema that another one needs. For Protobuf, `name` is the path in the import statement.
struct Reference {
  std::string name;
  std::string text;
};

// The origin of a .proto text decides whether message indexes count the entry types of its map
// fields (docs/design/schemas.md).
enum class SchemaOrigin { kRegistry, kFile };

class Schema;
using SchemaPtr = std::shared_ptr<const Schema>;

class Schema {
 public:
  virtual ~Schema() = default;

  virtual SchemaType type() const = 0;
  // The full name of the Avro type or Protobuf message, or the JSON Schema's title. May be empty.
  virtual std::string name() const = 0;
  // An estimate for caches. The messages of one Protobuf schema share this memory.
  virtual size_t memory_bytes() const = 0;
  // False for JSON Schema, whose Encode and Correct accept any valid JSON.
  bool validates() const { return type() != SchemaType::kJson; }

  // Valid JSON in UTF-8, on one line. Fails unless the whole payload is one value.
  virtual absl::StatusOr<std::string> Decode(std::string_view payload) const = 0;
  virtual absl::StatusOr<std::string> Encode(std::string_view json) const = 0;
  // The payload for `json`, which is an edited result of Decode(original). Keeps what the edit did
  // not change, or fails. Returns `original` if no value changed. Protobuf's unknown fields are
  // in the members "@unknown", and an edit that lacks all of these fails.
  virtual absl::StatusOr<std::string> Correct(std::string_view original,
                                              std::string_view json) const = 0;

  // A Protobuf schema stands for one message of its file, at first for the first one. These return
  // the schema of another message, and are cheap enough to call for each record. They fail for the
  // other types. Empty `indexes` mean {0}. `name` is a full name, or one without the package.
  virtual absl::StatusOr<SchemaPtr> MessageAt(std::span<const int32_t> indexes) const;
  virtual absl::StatusOr<SchemaPtr> MessageNamed(std::string_view name) const;
  // The position of the message in the schema's file, outermost first. Empty for a message of an
  // imported file, and for the other types.
  virtual std::vector<int32_t> message_indexes() const { return {}; }
};

// `references` has the direct and the indirect references, in any order. For Protobuf, each text is
// the source of a .proto file or a FileDescriptorProto in base64.
absl::StatusOr<SchemaPtr> ParseSchema(SchemaType type, std::string_view text,
                                      std::span<const Reference> references = {},
                                      SchemaOrigin origin = SchemaOrigin::kRegistry);

// A serialized FileDescriptorSet (`protoc --include_imports -o`) or FileDescriptorProto, which may
// be in base64. The schema's file is the last of the set that defines a message, but MessageNamed
// searches all files.
absl::StatusOr<SchemaPtr> ParseDescriptors(std::string_view bytes);

// The paths that the source of a .proto file imports, without the built-in ones.
absl::StatusOr<std::vector<std::string>> ProtobufImports(std::string_view text);

}  // namespace garam::formats
