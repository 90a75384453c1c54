// Serves the files that are embedded in the broker.
//
// Threads: any. Pure.
#pragma once

#include <optional>
#include <span>
#include <string_view>

#include "broker/http/http_application.h"

namespace garam::console {

struct File {
  std::string_view path;  // Below /console/.
  std::string_view content_type;
  std::string_view hash;
  std::string_view gzipped;
};

// embed.py generates the definition.
std::span<const File> EmbeddedFiles();

// The response to `message`, which requests the file `path`. Nothing if there is no such file.
std::optional<HttpResponse> ServeFile(std::string_view path, const HttpMessage& message);

}  // namespace garam::console
