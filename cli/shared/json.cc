#include "cli/shared/json.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/stream_parser.hpp>
#include <utility>

#include "common/escape.h"
#include "common/status.h"
#include "common/text/text_file.h"

namespace garam::cli {

namespace json = boost::json;

absl::StatusOr<json::value> ReadJsonFile(const std::string& path) {
  ASSIGN_OR_RETURN(const std::string text, ReadTextFile(path));
  json::stream_parser parser;
  json::error_code error;
  const size_t read = parser.write_some(text, error);
  const auto rest = std::find_if(text.begin() + static_cast<ptrdiff_t>(read), text.end(),
                                 [](char each) { return !std::isspace(each); });
  if (!error) parser.finish(error);
  if (!error && rest == text.end()) return parser.release();
  return absl::InvalidArgumentError(
      fmt::format("The input string is not a valid JSON: {} line {}: {}", path,
                  1 + std::count(text.begin(), text.begin() + static_cast<ptrdiff_t>(read), '\n'),
                  error ? error.message() : "unexpected text after the JSON value"));
}

struct JsonNode::File {
  std::string path;
  json::value content;
};

JsonNode::JsonNode(std::shared_ptr<const File> file, const json::value& value,
                   std::string json_path)
    : file_(std::move(file)), value_(&value), json_path_(std::move(json_path)) {}

absl::StatusOr<JsonNode> JsonNode::ReadObject(const std::string& path) {
  const auto file = std::make_shared<File>();
  file->path = path;
  ASSIGN_OR_RETURN(file->content, ReadJsonFile(path));
  JsonNode whole(file, file->content, "");
  if (!file->content.is_object()) return whole.Unexpected("JSON object");
  return whole;
}

absl::Status JsonNode::Error(std::string_view what) const {
  return absl::InvalidArgumentError(
      fmt::format("{}: {}{}{}", file_->path, json_path_, json_path_.empty() ? "" : ": ", what));
}

absl::Status JsonNode::Unexpected(std::string_view wanted) const {
  // The precision counts characters: the value may be as large as the file.
  return Error(fmt::format("Expected {}, received {:.200}", wanted, json::serialize(*value_)));
}

bool JsonNode::Has(std::string_view name) const {
  return value_->is_object() && value_->get_object().contains(name);
}

absl::StatusOr<JsonNode> JsonNode::Field(std::string_view name) const {
  if (!value_->is_object()) return Unexpected("JSON object");
  const json::value* const field = value_->get_object().if_contains(name);
  if (field == nullptr) return Error(fmt::format("No such field exists: `{}`", name));
  return JsonNode(file_, *field,
                  fmt::format("{}{}{}", json_path_, json_path_.empty() ? "" : ".", name));
}

absl::StatusOr<std::vector<JsonNode>> JsonNode::Items(std::string_view name) const {
  ASSIGN_OR_RETURN(const JsonNode field, Field(name));
  if (!field.value_->is_array()) return field.Unexpected("JSON array");
  std::vector<JsonNode> items;
  for (const json::value& value : field.value_->get_array()) {
    JsonNode item(file_, value, fmt::format("{}[{}]", field.json_path_, items.size()));
    items.push_back(std::move(item));
  }
  return items;
}

template <class Number>
absl::StatusOr<Number> JsonNode::AsNumber(std::string_view type) const {
  const int64_t* const number = value_->if_int64();
  if (number != nullptr && std::in_range<Number>(*number)) return static_cast<Number>(*number);
  return Unexpected(fmt::format("`{}` value", type));
}

absl::StatusOr<std::string> JsonNode::AsText() const {
  if (const json::string* text = value_->if_string()) return std::string(*text);
  return Unexpected("`String` value");
}

absl::StatusOr<int32_t> JsonNode::AsInteger() const { return AsNumber<int32_t>("Integer"); }

absl::StatusOr<std::string> JsonNode::Text(std::string_view name) const {
  ASSIGN_OR_RETURN(const JsonNode field, Field(name));
  return field.AsText();
}

absl::StatusOr<int32_t> JsonNode::Integer(std::string_view name) const {
  ASSIGN_OR_RETURN(const JsonNode field, Field(name));
  return field.AsInteger();
}

absl::StatusOr<int64_t> JsonNode::Long(std::string_view name) const {
  ASSIGN_OR_RETURN(const JsonNode field, Field(name));
  return field.AsNumber<int64_t>("Long");
}

absl::Status CheckJsonVersion(const JsonNode& file) {
  if (!file.Has("version")) return absl::OkStatus();
  ASSIGN_OR_RETURN(const int32_t version, file.Integer("version"));
  if (version == 1) return absl::OkStatus();
  return absl::InvalidArgumentError(fmt::format("Not supported version field value {}", version));
}

std::string SerializeJson(const json::value& value) {
  return EscapeSerializedJson(json::serialize(value));
}

std::string JsonLine(const json::value& value) { return SerializeJson(value) + "\n"; }

}  // namespace garam::cli
