// Reads JSON input files, and serializes the JSON output of commands.
//
// Errors are kInvalidArgument. A missing field or a wrong type is reported with the file name and
// the JSON path. Other errors use the messages of Kafka's commands.
// Threads: any.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace garam::cli {

// Decodes the file like common/text/text_file.h. Errors name the file and line.
absl::StatusOr<boost::json::value> ReadJsonFile(const std::string& path);

// One value in a JSON file, with its path in the document. It keeps the file's content alive.
class JsonNode {
 public:
  // Reads a file whose top-level value must be an object.
  static absl::StatusOr<JsonNode> ReadObject(const std::string& path);

  // Whether this is an object with such a field.
  bool Has(std::string_view name) const;

  // Each of these reads a field that this object must have.
  absl::StatusOr<std::vector<JsonNode>> Items(std::string_view name) const;
  absl::StatusOr<std::string> Text(std::string_view name) const;
  absl::StatusOr<int32_t> Integer(std::string_view name) const;
  absl::StatusOr<int64_t> Long(std::string_view name) const;

  absl::StatusOr<std::string> AsText() const;
  absl::StatusOr<int32_t> AsInteger() const;

 private:
  struct File;

  JsonNode(std::shared_ptr<const File> file, const boost::json::value& value,
           std::string json_path);

  absl::StatusOr<JsonNode> Field(std::string_view name) const;
  template <class Number>
  absl::StatusOr<Number> AsNumber(std::string_view type) const;
  // Prefixes `what` with the location, as in "moves.json: partitions[2].replicas: ".
  absl::Status Error(std::string_view what) const;
  absl::Status Unexpected(std::string_view wanted) const;

  std::shared_ptr<const File> file_;
  const boost::json::value* value_;
  std::string json_path_;  // Empty for the whole file.
};

// Kafka's JSON files may have a field "version", which must be 1.
absl::Status CheckJsonVersion(const JsonNode& file);

// `value` as valid JSON, whatever bytes its strings hold (common/escape.h).
std::string SerializeJson(const boost::json::value& value);
// The same with a line break at its end.
std::string JsonLine(const boost::json::value& value);

}  // namespace garam::cli
