// Serves the files that are embedded in the broker.
//
// Threads: any. Pure.
#pragma once

#include <optional>
#include <string_view>

#include "broker/http/http_application.h"
#include "console/embedded_files.h"

namespace garam::console {

// The response to `message`, which requests the file `path`. Nothing if there is no such file.
std::optional<HttpResponse> ServeFile(std::string_view path, const HttpMessage& message);

}  // namespace garam::console
