// The page's files and the OpenAPI description, compressed.
#pragma once

#include <span>
#include <string_view>

namespace garam::console {

struct File {
  std::string_view path;  // Below /console/.
  std::string_view content_type;
  std::string_view hash;
  std::string_view gzipped;
};

// embed.py generates the definition.
std::span<const File> EmbeddedFiles();

}  // namespace garam::console
