// The JSON form of records: `garam consume --json` writes it, `garam produce --from-json` reads it.
//
// Threads: any.
#pragma once

#include <boost/json/object.hpp>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/core/record.h"

namespace garam::cli {

// Bytes that are not valid UTF-8 become {"base64": "..."}.
boost::json::object ToJson(const client::Record& record);

// A record that owns its bytes.
class ParsedRecord {
 public:
  // Parses an object with "value" and, optionally, "key" and "headers". Other fields are ignored.
  // A key or value that is not a string, null or {"base64": ...} is stored as its JSON text.
  static absl::StatusOr<ParsedRecord> Parse(const std::string& line);

  // The result points into this object.
  client::Record Get() const;

 private:
  using Text = std::optional<std::string>;

  Text key_;
  Text value_;
  std::vector<std::pair<std::string, Text>> headers_;
};

}  // namespace garam::cli
