// Java's properties files, as server.properties and client.properties are.
//
// Threads: any.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace garam {

struct Property {
  std::string key{};
  std::string value{};
  int line = 0;  // Where it begins, from 1.
};

// What a file's bytes say, in its order: comments (# and !), '=', ':' or white space between key
// and value, continued lines and escapes as Java reads them; encodings as common/text/text_file.h
// does, but in comments and values any bytes may stand. kInvalidConfig "line 3: …" for a key that
// is not UTF-8, and for a broken \u escape.
absl::StatusOr<std::vector<Property>> ParseProperties(std::string_view bytes);

// The same for a file. A value that is not UTF-8 is read as ISO 8859-1, as Kafka's commands do.
// Errors say "client.properties line 3: …" or "cannot read …".
absl::StatusOr<std::vector<Property>> ReadProperties(const std::string& path);

// Joins the continued lines of one value and replaces its escapes. Other line breaks remain.
// Returns nothing for a broken \u escape.
std::optional<std::string> UnescapePropertyValue(std::string_view text);

// The items of a comma-separated value, trimmed and without the empty ones.
std::vector<std::string> ConfigList(std::string_view value);

}  // namespace garam
