#include "client/formats/avro_types.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "client/formats/codec.h"
#include "client/formats/limits.h"
#include "client/formats/numbers.h"

namespace garam::formats {
namespace {

// In the order of AvroType::Kind.
constexpr std::array<std::string_view, 8> kAvroPrimitives = {"null",  "boolean", "int",   "long",
                                                             "float", "double",  "bytes", "string"};

struct TimeType {
  std::string_view name;
  AvroType::Kind kind;
  AvroType::Logical logical;
  int scale;
};
constexpr std::array<TimeType, 9> kTimeTypes = {{
    {"date", AvroType::kInt, AvroType::kDate, 0},
    {"time-millis", AvroType::kInt, AvroType::kTime, 3},
    {"time-micros", AvroType::kLong, AvroType::kTime, 6},
    {"timestamp-millis", AvroType::kLong, AvroType::kTimestamp, 3},
    {"timestamp-micros", AvroType::kLong, AvroType::kTimestamp, 6},
    {"timestamp-nanos", AvroType::kLong, AvroType::kTimestamp, 9},
    {"local-timestamp-millis", AvroType::kLong, AvroType::kLocalTimestamp, 3},
    {"local-timestamp-micros", AvroType::kLong, AvroType::kLocalTimestamp, 6},
    {"local-timestamp-nanos", AvroType::kLong, AvroType::kLocalTimestamp, 9},
}};

template <class... Args>
absl::Status AvroError(fmt::format_string<Args...> format, Args&&... args) {
  return absl::InvalidArgumentError(fmt::format(format, std::forward<Args>(args)...));
}

std::optional<int32_t> CountOf(const Json& object, std::string_view name) {
  const Json* const member = object.Find(name);
  const auto count = member == nullptr ? std::nullopt : ParseInteger<int32_t>(member->text);
  return count && *count >= 0 ? count : std::nullopt;
}

// As the specification requires, an unknown or invalid logical type is ignored.
void SetLogicalType(const Json& json, AvroType& type) {
  constexpr int kScaleMax = 150;
  const std::string_view name = json.StringOf("logicalType");
  const bool is_fixed = type.kind == AvroType::kFixed;
  if (name == "uuid" && (type.kind == AvroType::kString || (is_fixed && type.size == 16))) {
    type.logical = AvroType::kUuid;
  } else if (name == "decimal" && (type.kind == AvroType::kBytes || is_fixed)) {
    type.precision = CountOf(json, "precision").value_or(0);
    type.scale = json.Find("scale") == nullptr ? 0 : CountOf(json, "scale").value_or(INT32_MAX);
    if (type.precision > 0 && type.scale <= std::min(type.precision, kScaleMax)) {
      type.logical = AvroType::kDecimal;
    }
  }
  for (const TimeType& time : kTimeTypes) {
    if (name != time.name || type.kind != time.kind) continue;
    type.logical = time.logical;
    type.scale = time.scale;
  }
}

// Libraries differ in the names that they accept, so this rejects only what JSON must escape.
absl::Status CheckAvroName(std::string_view name) {
  const auto needs_escape = [](char c) {
    return static_cast<uint8_t>(c) < ' ' || c == '"' || c == '\\' || c == '\x7f' || c == '\xc2';
  };
  if (name.empty()) return AvroError("a name is missing");
  if (name.size() > kNameBytesMax || std::ranges::any_of(name, needs_escape)) {
    return AvroError("{} is not a valid name", Excerpt(name));
  }
  return absl::OkStatus();
}

absl::Status AddIndex(std::string_view name, AvroType& type) {
  RETURN_IF_ERROR(CheckAvroName(name));
  if (type.indexes.emplace(name, type.indexes.size()).second) return absl::OkStatus();
  return AvroError("{} has {} twice", type.name, Excerpt(name));
}

std::string Qualified(std::string_view name, std::string_view space) {
  if (name.starts_with('.')) return std::string(name.substr(1));
  if (space.empty() || name.contains('.')) return std::string(name);
  return fmt::format("{}.{}", space, name);
}

size_t MemoryOf(const Json& json) {
  size_t bytes = sizeof(Json) + json.key.size() + json.text.size();
  for (const Json& item : json.items) bytes += MemoryOf(item);
  return bytes;
}

Json::Kind JsonKindOf(const AvroType& type) {
  if (type.logical == AvroType::kNone) return type.StandardJsonKind();
  return type.logical == AvroType::kDecimal ? Json::kNumber : Json::kString;
}

absl::Status IndexBranches(AvroType& type) {
  type.branch_of_kind.fill(AvroType::kNoBranch);
  for (const AvroType* branch : type.branches) {
    int& only = type.branch_of_kind[branch->json_kind];
    only = only == AvroType::kNoBranch ? static_cast<int>(type.indexes.size())
                                       : AvroType::kSeveralBranches;
    RETURN_IF_ERROR(AddIndex(branch->name, type));
  }
  return absl::OkStatus();
}

// Reads a schema and its references in any order: a name may be used before it is defined.
class AvroParser {
 public:
  explicit AvroParser(AvroTypes& types) : types_(types) {}

  absl::StatusOr<const AvroType*> ReadDocument(std::string_view text) {
    in_document_.clear();
    ASSIGN_OR_RETURN(const Json json, ParseJson(text));
    return Read(json, "");
  }

  absl::Status Finish() {
    constexpr size_t kIndexBytes = 128;
    if (!undefined_.empty()) {
      return AvroError("the type {} is not defined", Excerpt(undefined_.begin()->first));
    }
    for (AvroType& type : types_.all) type.json_kind = JsonKindOf(type);
    for (AvroType& type : types_.all) {
      RETURN_IF_ERROR(IndexBranches(type));
      size_t& bytes = types_.memory_bytes;
      bytes += sizeof(type) + type.name.size() + type.fields.capacity() * sizeof(AvroType::Field);
      for (const auto& [name, index] : type.indexes) bytes += kIndexBytes + 3 * name.size();
      for (const AvroType::Field& field : type.fields) {
        if (field.default_value) bytes += MemoryOf(*field.default_value);
      }
    }
    return absl::OkStatus();
  }

 private:
  using Names = std::map<std::string, AvroType*, std::less<>>;

  AvroType& New(AvroType::Kind kind, std::string_view name) {
    AvroType& type = types_.all.emplace_back();
    type.kind = kind;
    type.name = name;
    return type;
  }

  absl::StatusOr<const AvroType*> Read(const Json& json, std::string_view space) {
    if (++definitions_ > 2 * kDefinitionsMax) return AvroError("the schema has too many types");
    if (json.kind == Json::kString) return ReadName(json.text, json, space);
    if (json.kind == Json::kArray) return ReadUnion(json, space);
    const Json* const inner = json.Find("type");
    if (inner == nullptr) return AvroError("{} is not a type", json.Describe());
    if (inner->kind != Json::kString) return Read(*inner, space);
    const std::string& kind = inner->text;
    if (kind == "record" || kind == "error") return ReadNamed(AvroType::kRecord, json, space);
    if (kind == "enum") return ReadNamed(AvroType::kEnum, json, space);
    if (kind == "fixed") return ReadNamed(AvroType::kFixed, json, space);
    if (kind != "array" && kind != "map") return ReadName(kind, json, space);
    const std::string_view key = kind == "map" ? "values" : "items";
    const Json* const element = json.Find(key);
    if (element == nullptr) return AvroError("the {} has no \"{}\"", kind, key);
    AvroType& type = New(kind == "map" ? AvroType::kMap : AvroType::kArray, kind);
    ASSIGN_OR_RETURN(type.element, Read(*element, space));
    return &type;
  }

  absl::StatusOr<const AvroType*> ReadName(std::string_view name, const Json& json,
                                           std::string_view space) {
    if (const auto* at = std::ranges::find(kAvroPrimitives, name); at != kAvroPrimitives.end()) {
      AvroType& type = New(static_cast<AvroType::Kind>(at - kAvroPrimitives.begin()), name);
      SetLogicalType(json, type);
      return &type;
    }
    const std::string full_name = Qualified(name, space);
    RETURN_IF_ERROR(CheckAvroName(full_name));
    for (const Names* names : {&in_document_, &defined_}) {
      auto found = names->find(full_name);
      if (found == names->end()) found = names->find(name);
      if (found != names->end()) return found->second;
    }
    AvroType*& later = undefined_[full_name];
    if (later == nullptr) later = &New(AvroType::kRecord, full_name);
    return later;
  }

  absl::StatusOr<const AvroType*> ReadUnion(const Json& json, std::string_view space) {
    AvroType& type = New(AvroType::kUnion, "a union");
    for (const Json& item : json.items) {
      ASSIGN_OR_RETURN(const AvroType* const branch, Read(item, space));
      if (branch->kind == AvroType::kUnion) return AvroError("a union contains a union");
      type.branches.push_back(branch);
    }
    return &type;
  }

  // Two documents may define the same name. Each then uses its own definition.
  absl::StatusOr<AvroType*> Define(AvroType::Kind kind, const Json& json, std::string_view space) {
    const Json* const own_space = json.Find("namespace");
    if (own_space != nullptr && own_space->kind == Json::kString) space = own_space->text;
    RETURN_IF_ERROR(CheckAvroName(json.StringOf("name")));
    const std::string name = Qualified(json.StringOf("name"), space);
    RETURN_IF_ERROR(CheckAvroName(name));
    if (in_document_.contains(name)) return AvroError("{} is defined twice", Excerpt(name));
    const auto used = undefined_.extract(name);
    AvroType* const type = used.empty() ? &New(kind, name) : used.mapped();
    type->kind = kind;
    in_document_.emplace(name, type);
    defined_.emplace(name, type);
    return type;
  }

  absl::StatusOr<const AvroType*> ReadNamed(AvroType::Kind kind, const Json& json,
                                            std::string_view space) {
    ASSIGN_OR_RETURN(AvroType* const type, Define(kind, json, space));
    if (kind == AvroType::kFixed) {
      const std::optional<int32_t> size = CountOf(json, "size");
      if (!size) return AvroError("{} has no valid \"size\"", type->name);
      type->size = static_cast<size_t>(*size);
      SetLogicalType(json, *type);
      return type;
    }
    const std::string_view key = kind == AvroType::kEnum ? "symbols" : "fields";
    const Json* const list = json.Find(key);
    if (list == nullptr || list->kind != Json::kArray) {
      return AvroError("{} has no array \"{}\"", type->name, key);
    }
    for (const Json& item : list->items) {
      RETURN_IF_ERROR(kind == AvroType::kEnum ? AddSymbol(item, *type) : AddField(item, *type));
    }
    return type;
  }

  static absl::Status AddSymbol(const Json& json, AvroType& type) {
    if (json.kind != Json::kString) return AvroError("a symbol of {} is not a string", type.name);
    type.symbols.push_back(json.text);
    return AddIndex(json.text, type);
  }

  absl::Status AddField(const Json& json, AvroType& record) {
    AvroType::Field field;
    field.name = json.StringOf("name");
    RETURN_IF_ERROR(AddIndex(field.name, record));
    field.prefix = fmt::format("{}\"{}\":", record.fields.empty() ? "" : ",", field.name);
    const Json* const type = json.Find("type");
    if (type == nullptr) return AvroError("{}.{} has no type", record.name, field.name);
    const size_t dot = record.name.rfind('.');
    const std::string_view space(record.name.data(), dot == std::string::npos ? 0 : dot);
    ASSIGN_OR_RETURN(field.type, Read(*type, space));
    if (const Json* const value = json.Find("default")) field.default_value = *value;
    record.fields.push_back(std::move(field));
    return absl::OkStatus();
  }

  AvroTypes& types_;
  Names in_document_, defined_, undefined_;
  size_t definitions_ = 0;
};

}  // namespace

Json::Kind AvroType::StandardJsonKind() const {
  if (kind == kNull) return Json::kNull;
  if (kind == kBoolean) return Json::kBoolean;
  if (kind == kInt || kind == kLong || kind == kFloat || kind == kDouble) return Json::kNumber;
  if (kind == kArray) return Json::kArray;
  return kind == kRecord || kind == kMap ? Json::kObject : Json::kString;
}

absl::StatusOr<std::unique_ptr<const AvroTypes>> ParseAvroTypes(
    std::string_view text, std::span<const Reference> references) {
  auto types = std::make_unique<AvroTypes>();
  AvroParser parser(*types);
  for (const Reference& reference : references) {
    const absl::StatusOr<const AvroType*> type = parser.ReadDocument(reference.text);
    if (!type.ok()) return InReference(reference, type.status());
  }
  ASSIGN_OR_RETURN(types->root, parser.ReadDocument(text));
  RETURN_IF_ERROR(parser.Finish());
  return std::unique_ptr<const AvroTypes>(std::move(types));
}

}  // namespace garam::formats
