#include "client/formats/protobuf_types.h"

#include <fmt/format.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/stubs/logging.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "client/formats/codec.h"
#include "client/formats/json.h"
#include "client/formats/limits.h"
#include "client/formats/protobuf_built_in.h"
#include "client/formats/protobuf_source.h"
#include "common/text/utf8_prefix.h"

namespace garam::formats {
namespace {

namespace pb = google::protobuf;

// A boolean option, which the parser of .proto files leaves uninterpreted.
template <class Options>
std::optional<bool> FlagIn(const Options& options, std::string_view name) {
  for (const pb::UninterpretedOption& option : options.uninterpreted_option()) {
    if (option.name_size() == 1 && !option.name(0).is_extension() &&
        option.name(0).name_part() == name) {
      return option.identifier_value() == "true";
    }
  }
  return std::nullopt;
}

// Whether a source has a field map<K, V>. The parser sets the option of its entry type, but leaves
// that of a declared entry type uninterpreted.
bool HasMapSyntax(const pb::RepeatedPtrField<pb::DescriptorProto>& types) {
  return std::any_of(types.begin(), types.end(), [](const pb::DescriptorProto& type) {
    return type.options().map_entry() || HasMapSyntax(type.nested_type());
  });
}

// Removes what does not affect records: options, services, extensions and reserved ranges.
// libprotobuf would interpret options recursively, and compare each range with each field.
class Trimmer {
 public:
  absl::Status Trim(pb::FileDescriptorProto& file) {
    file.DiscardUnknownFields();
    file.clear_options();
    file.clear_service();
    file.clear_extension();
    file.clear_source_code_info();
    file.clear_weak_dependency();
    if (std::ranges::count(file.package(), '.') > kDefinitionDepthMax) is_too_deep_ = true;
    const size_t scope = Count(0, file.package());
    for (pb::EnumDescriptorProto& each : *file.mutable_enum_type()) Trim(each, scope);
    for (pb::DescriptorProto& each : *file.mutable_message_type()) Trim(each, scope, 1);
    if (is_too_deep_) return Exceeds(kDefinitionDepthMax, "levels");
    if (longest_name_ > kNameBytesMax) return Exceeds(kNameBytesMax, "bytes in a name");
    if (definitions_ > kDefinitionsMax) return Exceeds(kDefinitionsMax, "definitions");
    return absl::OkStatus();
  }

  size_t memory_bytes() const { return memory_bytes_; }

 private:
  static absl::Status Exceeds(size_t limit, std::string_view what) {
    return absl::InvalidArgumentError(fmt::format("the schema has more than {} {}", limit, what));
  }

  // Returns the length of the full name.
  size_t Count(size_t scope, const std::string& name) {
    constexpr size_t kDefinitionBytes = 400;
    ++definitions_;
    memory_bytes_ += kDefinitionBytes + scope + 4 * name.size();
    longest_name_ = std::max(longest_name_, scope + 1 + name.size());
    return scope + 1 + name.size();
  }

  void Trim(pb::EnumDescriptorProto& type, size_t scope) {
    Count(scope, type.name());
    const bool has_aliases =
        FlagIn(type.options(), "allow_alias").value_or(type.options().allow_alias());
    type.clear_options();
    if (has_aliases) type.mutable_options()->set_allow_alias(true);
    type.clear_reserved_name();
    type.clear_reserved_range();
    for (pb::EnumValueDescriptorProto& value : *type.mutable_value()) {
      Count(scope, value.name());
      value.clear_options();
    }
  }

  void Trim(pb::FieldDescriptorProto& field, size_t scope) {
    Count(scope, field.name());
    longest_name_ = std::max({longest_name_, field.type_name().size(), field.json_name().size()});
    memory_bytes_ += field.json_name().size();
    std::optional<bool> is_packed = FlagIn(field.options(), "packed");
    if (field.options().has_packed()) is_packed = field.options().packed();
    field.clear_options();
    if (is_packed) field.mutable_options()->set_packed(*is_packed);
    field.clear_default_value();
    field.clear_extendee();
  }

  void Trim(pb::DescriptorProto& type, size_t outer_scope, int depth) {
    if (depth > kDefinitionDepthMax) is_too_deep_ = true;
    const size_t scope = Count(outer_scope, type.name());
    const bool is_entry = FlagIn(type.options(), "map_entry").value_or(type.options().map_entry());
    type.clear_options();
    if (is_entry) type.mutable_options()->set_map_entry(true);
    type.clear_extension();
    type.clear_extension_range();
    type.clear_reserved_name();
    type.clear_reserved_range();
    for (pb::OneofDescriptorProto& oneof : *type.mutable_oneof_decl()) {
      Count(scope, oneof.name());
      oneof.clear_options();
    }
    for (pb::FieldDescriptorProto& each : *type.mutable_field()) Trim(each, scope);
    for (pb::EnumDescriptorProto& each : *type.mutable_enum_type()) Trim(each, scope);
    for (pb::DescriptorProto& each : *type.mutable_nested_type()) Trim(each, scope, depth + 1);
  }

  size_t definitions_ = 0;
  size_t longest_name_ = 0;
  size_t memory_bytes_ = 0;
  bool is_too_deep_ = false;
};

class FirstLinkError final : public pb::DescriptorPool::ErrorCollector {
 public:
  void AddError(const std::string&, const std::string& element, const pb::Message*, ErrorLocation,
                const std::string& message) override {
    if (text.empty()) text = fmt::format("{}: {}", element, Utf8Prefix(message, 2 * kNameBytesMax));
  }

  std::string text;
};

class ProtobufLinker {
 public:
  // Offers a file for import. The first file of each name counts.
  absl::Status Offer(pb::FileDescriptorProto file) {
    if (WellKnownFile(file.name()) != nullptr) return absl::OkStatus();
    RETURN_IF_ERROR(trimmer_.Trim(file));
    const std::string name = file.name();
    offered_.emplace(name, std::move(file));
    return absl::OkStatus();
  }

  void SetMapEntries(MapEntries entries) { types_->map_entries = entries; }

  // Links the file and its imports. Returns false if no file has this name.
  absl::StatusOr<bool> Link(const std::string& name) {
    if (types_->pool.FindFileByName(name) != nullptr) return true;
    if (name.size() > kNameBytesMax) return false;
    ASSIGN_OR_RETURN(std::optional<pb::FileDescriptorProto> file, Take(name));
    if (!file) return false;
    file->set_name(name);
    importing_.insert(name);
    ASSIGN_OR_RETURN(const std::vector<std::string> missing, LinkImports(*file));
    importing_.erase(name);
    FirstLinkError error;
    const pb::LogSilencer silencer;
    const pb::FileDescriptor* const linked = types_->pool.BuildFileCollectingErrors(*file, &error);
    if (linked == nullptr && !missing.empty()) {
      error.text += fmt::format(" The import {} is missing.", Excerpt(missing[0]));
    }
    if (linked == nullptr) return absl::InvalidArgumentError(error.text);
    types_->files.push_back(linked);
    return true;
  }

  absl::StatusOr<ProtobufTypesPtr> Finish(const std::string& root) && {
    constexpr size_t kPoolBytes = 8 << 10;
    ASSIGN_OR_RETURN(const bool is_found, Link(root));
    if (!is_found) return absl::InvalidArgumentError("the name of the file is too long");
    const pb::FileDescriptor* const file = types_->pool.FindFileByName(root);
    std::erase(types_->files, file);
    types_->files.push_back(file);
    types_->memory_bytes = kPoolBytes + trimmer_.memory_bytes();
    return ProtobufTypesPtr(std::move(types_));
  }

 private:
  absl::StatusOr<std::optional<pb::FileDescriptorProto>> Take(const std::string& name) {
    if (importing_.contains(name)) {
      return absl::InvalidArgumentError(fmt::format("{} imports itself", Excerpt(name)));
    }
    if (auto offered = offered_.extract(name); !offered.empty()) return std::move(offered.mapped());
    pb::FileDescriptorProto file;
    if (const pb::FileDescriptor* const well_known = WellKnownFile(name)) {
      well_known->CopyTo(&file);
    } else if (const std::optional<std::string> source = CommonFileSource(name)) {
      ASSIGN_OR_RETURN(file, ReadProtoFile(*source));
    } else {
      return std::nullopt;
    }
    RETURN_IF_ERROR(trimmer_.Trim(file));
    return file;
  }

  // Removes and returns the missing imports. They matter only if a field has one of their types,
  // and many define only options.
  absl::StatusOr<std::vector<std::string>> LinkImports(pb::FileDescriptorProto& file) {
    const std::vector<std::string> imports(file.dependency().begin(), file.dependency().end());
    const std::set<int> exported(file.public_dependency().begin(), file.public_dependency().end());
    file.clear_dependency();
    file.clear_public_dependency();
    std::vector<std::string> missing;
    for (size_t i = 0; i < imports.size(); ++i) {
      ASSIGN_OR_RETURN(const bool is_found, Link(imports[i]));
      if (!is_found) {
        missing.push_back(imports[i]);
        continue;
      }
      if (exported.contains(static_cast<int>(i))) {
        file.add_public_dependency(file.dependency_size());
      }
      file.add_dependency(imports[i]);
    }
    return missing;
  }

  std::shared_ptr<ProtobufTypes> types_ = std::make_shared<ProtobufTypes>();
  Trimmer trimmer_;
  std::map<std::string, pb::FileDescriptorProto> offered_;
  std::set<std::string> importing_;
};

}  // namespace

absl::StatusOr<ProtobufTypesPtr> LinkProtoFiles(std::string_view text,
                                                std::span<const Reference> references,
                                                SchemaOrigin origin) {
  const std::string root = "(schema)";
  ProtobufLinker linker;
  ASSIGN_OR_RETURN(pb::FileDescriptorProto own, ReadProtoFile(text));
  own.set_name(root);
  if (origin == SchemaOrigin::kRegistry) {
    const bool has_map_syntax = !FromBase64(text) && HasMapSyntax(own.message_type());
    linker.SetMapEntries(has_map_syntax ? MapEntries::kUsuallySkipped : MapEntries::kCounted);
  }
  RETURN_IF_ERROR(linker.Offer(std::move(own)));
  for (const Reference& reference : references) {
    absl::StatusOr<pb::FileDescriptorProto> file = ReadProtoFile(reference.text);
    if (!file.ok()) return InReference(reference, file.status());
    file->set_name(reference.name);
    RETURN_IF_ERROR(linker.Offer(*std::move(file)));
  }
  return std::move(linker).Finish(root);
}

absl::StatusOr<ProtobufTypesPtr> LinkDescriptorSet(std::string_view bytes) {
  ASSIGN_OR_RETURN(pb::FileDescriptorSet set, ReadDescriptorSet(bytes));
  if (std::cmp_greater(set.file_size(), kReferencesMax + 1)) {
    return absl::InvalidArgumentError(
        fmt::format("the set has more than {} files", kReferencesMax + 1));
  }
  ProtobufLinker linker;
  std::vector<std::string> names;
  size_t root = 0;
  for (pb::FileDescriptorProto& file : *set.mutable_file()) {
    if (file.name().empty()) file.set_name("(schema)");
    if (file.message_type_size() > 0 && WellKnownFile(file.name()) == nullptr) root = names.size();
    names.push_back(file.name());
    RETURN_IF_ERROR(linker.Offer(std::move(file)));
  }
  for (const std::string& name : names) RETURN_IF_ERROR(linker.Link(name).status());
  return std::move(linker).Finish(names[root]);
}

}  // namespace garam::formats
