#include "client/formats/schema.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "client/formats/avro_codec.h"
#include "client/formats/avro_types.h"
#include "client/formats/codec.h"
#include "client/formats/json.h"
#include "client/formats/limits.h"
#include "client/formats/protobuf_built_in.h"
#include "client/formats/protobuf_codec.h"
#include "client/formats/protobuf_source.h"
#include "client/formats/protobuf_types.h"
#include "common/text/utf8_prefix.h"

namespace garam::formats {
namespace {

absl::Status CheckSize(std::string_view what, size_t size, size_t size_max) {
  if (size <= size_max) return absl::OkStatus();
  return absl::InvalidArgumentError(fmt::format("{} has more than {} bytes", what, size_max));
}

// Builds the three operations from a format's decoder and encoder.
class BoundedSchema : public Schema {
 public:
  absl::StatusOr<std::string> Decode(std::string_view payload) const final {
    RETURN_IF_ERROR(CheckSize("the record", payload.size(), kRecordBytesMax));
    return Read(payload, nullptr);
  }

  absl::StatusOr<std::string> Encode(std::string_view json) const final {
    return Write(json, nullptr);
  }

  absl::StatusOr<std::string> Correct(std::string_view payload, std::string_view json) const final {
    RETURN_IF_ERROR(CheckSize("the record", payload.size(), kRecordBytesMax));
    Original original;
    const absl::StatusOr<std::string> before = Read(payload, &original);
    if (!before.ok()) {
      return absl::InvalidArgumentError(fmt::format("the original record cannot be decoded: {}",
                                                    std::string(before.status().message())));
    }
    ASSIGN_OR_RETURN(const std::string edited, CompactJson(json));
    if (edited == *before) return std::string(payload);
    if (!original.obstacle.empty()) {
      return absl::InvalidArgumentError(
          fmt::format("the record cannot be corrected without loss: {}", original.obstacle));
    }
    ASSIGN_OR_RETURN(std::string corrected, Write(edited, &original));
    ASSIGN_OR_RETURN(const std::string after, Decode(corrected));
    return after == *before ? std::string(payload) : std::move(corrected);
  }

 private:
  virtual absl::StatusOr<std::string> Read(std::string_view payload, Original* original) const = 0;
  virtual absl::StatusOr<std::string> Write(std::string_view json, Original* original) const = 0;
};

class JsonSchema final : public BoundedSchema {
 public:
  explicit JsonSchema(std::string_view title) : title_(Utf8Prefix(title, kNameBytesMax)) {}

  SchemaType type() const override { return SchemaType::kJson; }
  std::string name() const override { return title_; }
  size_t memory_bytes() const override { return sizeof(*this) + title_.size(); }

 private:
  absl::StatusOr<std::string> Read(std::string_view payload, Original*) const override {
    return CompactJson(payload);
  }
  absl::StatusOr<std::string> Write(std::string_view json, Original*) const override {
    return CompactJson(json);
  }

  const std::string title_;
};

class AvroSchema final : public BoundedSchema {
 public:
  explicit AvroSchema(std::unique_ptr<const AvroTypes> types) : types_(std::move(types)) {}

  SchemaType type() const override { return SchemaType::kAvro; }
  std::string name() const override {
    return types_->root->kind == AvroType::kUnion ? "" : types_->root->name;
  }
  size_t memory_bytes() const override { return types_->memory_bytes; }

 private:
  absl::StatusOr<std::string> Read(std::string_view payload, Original* original) const override {
    return DecodeAvro(*types_->root, payload, original);
  }
  absl::StatusOr<std::string> Write(std::string_view text, Original* original) const override {
    ASSIGN_OR_RETURN(const Json json, ParseJson(text));
    return EncodeAvro(*types_->root, json, original);
  }

  const std::unique_ptr<const AvroTypes> types_;
};

class ProtobufSchema final : public BoundedSchema {
 public:
  using Descriptor = google::protobuf::Descriptor;

  ProtobufSchema(ProtobufTypesPtr types, const Descriptor& message)
      : types_(std::move(types)), message_(message) {}

  static absl::StatusOr<SchemaPtr> OfFirstMessage(const ProtobufTypesPtr& types) {
    const google::protobuf::FileDescriptor& file = *types->files.back();
    if (file.message_type_count() == 0) {
      return absl::InvalidArgumentError("the schema defines no message");
    }
    return SchemaPtr(std::make_shared<ProtobufSchema>(types, *file.message_type(0)));
  }

  SchemaType type() const override { return SchemaType::kProtobuf; }
  std::string name() const override { return message_.full_name(); }
  size_t memory_bytes() const override { return types_->memory_bytes; }

  absl::StatusOr<SchemaPtr> MessageAt(std::span<const int32_t> indexes) const override {
    if (indexes.empty()) return OfFirstMessage(types_);
    const google::protobuf::FileDescriptor& file = *types_->files.back();
    if (indexes[0] < 0 || indexes[0] >= file.message_type_count()) return NoMessageAt(indexes);
    std::vector<const Descriptor*> found = {file.message_type(indexes[0])};
    for (const int32_t index : indexes.subspan(1)) found = NestedAt(found, index);
    if (found.empty() || found[0]->options().map_entry()) return NoMessageAt(indexes);
    if (found.size() > 1) {
      return absl::FailedPreconditionError(
          fmt::format("the message indexes [{}] can mean {} or {}, because only some serializers "
                      "count map fields",
                      fmt::join(indexes, ", "), found[0]->full_name(), found[1]->full_name()));
    }
    return SchemaPtr(std::make_shared<ProtobufSchema>(types_, *found[0]));
  }

  absl::StatusOr<SchemaPtr> MessageNamed(std::string_view name) const override {
    if (name.starts_with('.')) name.remove_prefix(1);
    const Descriptor* message = types_->pool.FindMessageTypeByName(std::string(name));
    for (size_t i = types_->files.size(); message == nullptr && i-- > 0;) {
      message = types_->pool.FindMessageTypeByName(
          fmt::format("{}.{}", types_->files[i]->package(), name));
    }
    if (message == nullptr) {
      return absl::NotFoundError(fmt::format("the schema has no message {}", Excerpt(name)));
    }
    return SchemaPtr(std::make_shared<ProtobufSchema>(types_, *message));
  }

  std::vector<int32_t> message_indexes() const override {
    std::vector<int32_t> indexes;
    if (message_.file() != types_->files.back()) return indexes;
    for (const Descriptor* each = &message_; each != nullptr; each = each->containing_type()) {
      indexes.insert(indexes.begin(), IndexOf(*each));
    }
    return indexes;
  }

 private:
  // The messages that a writer can mean by `index`. It may have counted only some of the entry
  // types before a message, because a registry prints all fields before the nested messages.
  std::vector<const Descriptor*> NestedAt(std::span<const Descriptor* const> outers,
                                          int32_t index) const {
    std::vector<const Descriptor*> found;
    for (const Descriptor* const outer : outers) {
      for (int i = 0, lowest = 0; i < outer->nested_type_count() && lowest <= index; ++i) {
        const bool is_entry = outer->nested_type(i)->options().map_entry();
        if (!is_entry && index <= i) found.push_back(outer->nested_type(i));
        if (!is_entry || types_->map_entries == MapEntries::kCounted) ++lowest;
      }
    }
    return found;
  }

  int32_t IndexOf(const Descriptor& message) const {
    const Descriptor* const outer = message.containing_type();
    int32_t index = message.index();
    if (outer == nullptr || types_->map_entries != MapEntries::kUsuallySkipped) return index;
    for (int i = 0; i < message.index(); ++i) {
      if (outer->nested_type(i)->options().map_entry()) --index;
    }
    return index;
  }

  static absl::Status NoMessageAt(std::span<const int32_t> indexes) {
    const auto shown = indexes.first(std::min<size_t>(indexes.size(), kDefinitionDepthMax));
    return absl::NotFoundError(
        fmt::format("the schema has no message at the indexes [{}]", fmt::join(shown, ", ")));
  }

  absl::StatusOr<std::string> Read(std::string_view payload, Original* original) const override {
    return DecodeProtobuf(message_, payload, original);
  }
  absl::StatusOr<std::string> Write(std::string_view text, Original* original) const override {
    ASSIGN_OR_RETURN(const Json json, ParseJson(text));
    return EncodeProtobuf(message_, json, original);
  }

  const ProtobufTypesPtr types_;
  const Descriptor& message_;
};

absl::Status HasNoMessages() {
  return absl::InvalidArgumentError("only a Protobuf schema has messages");
}

}  // namespace

absl::StatusOr<SchemaPtr> Schema::MessageAt(std::span<const int32_t>) const {
  return HasNoMessages();
}

absl::StatusOr<SchemaPtr> Schema::MessageNamed(std::string_view) const { return HasNoMessages(); }

absl::StatusOr<SchemaPtr> ParseSchema(SchemaType type, std::string_view text,
                                      std::span<const Reference> references, SchemaOrigin origin) {
  if (references.size() > kReferencesMax) {
    return absl::InvalidArgumentError(
        fmt::format("the schema has more than {} references", kReferencesMax));
  }
  size_t size = text.size();
  for (const Reference& each : references) size += each.name.size() + each.text.size();
  RETURN_IF_ERROR(CheckSize("the schema", size, kSchemaBytesMax));
  if (type == SchemaType::kAvro) {
    ASSIGN_OR_RETURN(std::unique_ptr<const AvroTypes> types, ParseAvroTypes(text, references));
    return SchemaPtr(std::make_shared<AvroSchema>(std::move(types)));
  }
  if (type == SchemaType::kProtobuf) {
    ASSIGN_OR_RETURN(const ProtobufTypesPtr types, LinkProtoFiles(text, references, origin));
    return ProtobufSchema::OfFirstMessage(types);
  }
  ASSIGN_OR_RETURN(const Json json, ParseJson(text));
  if (json.kind != Json::kObject && json.kind != Json::kBoolean) {
    return absl::InvalidArgumentError("a JSON Schema is an object or a boolean");
  }
  return SchemaPtr(std::make_shared<JsonSchema>(json.StringOf("title")));
}

absl::StatusOr<SchemaPtr> ParseDescriptors(std::string_view bytes) {
  RETURN_IF_ERROR(CheckSize("the schema", bytes.size(), kSchemaBytesMax));
  ASSIGN_OR_RETURN(const ProtobufTypesPtr types, LinkDescriptorSet(bytes));
  return ProtobufSchema::OfFirstMessage(types);
}

absl::StatusOr<std::vector<std::string>> ProtobufImports(std::string_view text) {
  RETURN_IF_ERROR(CheckSize("the schema", text.size(), kSchemaBytesMax));
  ASSIGN_OR_RETURN(const google::protobuf::FileDescriptorProto file, ReadProtoFile(text));
  std::vector<std::string> paths;
  for (const std::string& path : file.dependency()) {
    if (WellKnownFile(path) == nullptr && !CommonFileSource(path)) paths.push_back(path);
  }
  return paths;
}

}  // namespace garam::formats
