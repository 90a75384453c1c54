#include "client/schemas/local_schema.h"

#include <filesystem>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "common/status.h"
#include "common/text/text_file.h"

namespace garam::schemas {
namespace {

namespace fs = std::filesystem;

std::optional<fs::path> FindImport(const std::string& importer, const std::string& name) {
  std::error_code error;
  fs::path directory = fs::absolute(importer, error).lexically_normal();
  while (directory.has_relative_path()) {
    directory = directory.parent_path();
    if (fs::is_regular_file(directory / name, error)) return directory / name;
  }
  return std::nullopt;
}

absl::StatusOr<formats::SchemaPtr> ParseProtoFile(const std::string& path,
                                                  const std::string& text) {
  ASSIGN_OR_RETURN(std::vector<std::string> pending, formats::ProtobufImports(text));
  std::set<std::string> seen;
  std::vector<formats::Reference> references;
  while (!pending.empty()) {
    std::string name = std::move(pending.back());
    pending.pop_back();
    if (!seen.insert(name).second) continue;
    const std::optional<fs::path> file = FindImport(path, name);
    if (!file) continue;  // ParseSchema reports it if a field needs it. Many define only options.
    ASSIGN_OR_RETURN(std::string imported, ReadTextFile(*file));
    const absl::StatusOr<std::vector<std::string>> more = formats::ProtobufImports(imported);
    if (!more.ok()) return ErrorAt(name + ": ", more.status());
    pending.insert(pending.end(), more->begin(), more->end());
    references.push_back({std::move(name), std::move(imported)});
  }
  return formats::ParseSchema(formats::SchemaType::kProtobuf, text, references,
                              formats::SchemaOrigin::kFile);
}

}  // namespace

absl::StatusOr<std::shared_ptr<const LocalSchema>> LocalSchema::Read(const std::string& path,
                                                                     const std::string& message) {
  const bool is_avro = path.ends_with(".avsc");
  const bool is_source = path.ends_with(".proto");
  ASSIGN_OR_RETURN(const std::string text,
                   is_avro || is_source ? ReadTextFile(path) : ReadFileBytes(path));
  absl::StatusOr<formats::SchemaPtr> schema =
      is_avro     ? formats::ParseSchema(formats::SchemaType::kAvro, text)
      : is_source ? ParseProtoFile(path, text)
                  : formats::ParseDescriptors(text);
  if (schema.ok() && !message.empty()) schema = (*schema)->MessageNamed(message);
  if (!schema.ok()) return ErrorAt(path + ": ", schema.status());
  return std::make_shared<const LocalSchema>(LocalSchema{*std::move(schema), !message.empty()});
}

}  // namespace garam::schemas
