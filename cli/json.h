// JSON that people hand over in files, and JSON that commands print.
//
// Errors are kInvalidArgument. A missing field or a wrong type is reported with the file and the
// place in it. Other errors have the words of Kafka's commands.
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

// A file as common/text_file.h reads it. Errors name file and line.
absl::StatusOr<boost::json::value> ReadJsonFile(const std::string& path);

// One value in a JSON file, with its place there. It keeps the file's content alive.
class JsonNode {
 public:
  // The object that a file holds.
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

  JsonNode(std::shared_ptr<const File> file, const boost::json::value& value, std::string place);

  absl::StatusOr<JsonNode> Field(std::string_view name) const;
  template <class Number>
  absl::StatusOr<Number> AsNumber(std::string_view type) const;
  // "moves.json: partitions[2].replicas: " and `what`.
  absl::Status Error(std::string_view what) const;
  absl::Status Unexpected(std::string_view wanted) const;

  std::shared_ptr<const File> file_;
  const boost::json::value* value_;
  std::string place_;  // Empty for the whole file.
};

// Kafka's JSON files may have a field "version", which must be 1.
absl::Status CheckJsonVersion(const JsonNode& file);

// `value` as valid JSON, whatever bytes its strings hold (common/escape.h).
std::string SerializeJson(const boost::json::value& value);
// The same with a line break at its end.
std::string JsonLine(const boost::json::value& value);

}  // namespace garam::cli
