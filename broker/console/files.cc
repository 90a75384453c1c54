#include "broker/console/files.h"

#include <fmt/format.h>

#include <algorithm>

#include "absl/strings/match.h"
#include "common/check.h"
#include "common/records/compression.h"

namespace garam::console {

std::optional<HttpResponse> ServeFile(std::string_view path, const HttpMessage& message) {
  constexpr size_t kFileBytesMax = size_t{4} << 20;
  const std::span<const File> files = EmbeddedFiles();
  const auto file = std::ranges::find(files, path.empty() ? "index.html" : path, &File::path);
  if (file == files.end()) return std::nullopt;
  // The tag is weak because both encodings share it.
  const std::string tag = fmt::format("W/\"{}\"", file->hash);
  HttpResponse response{.content_type = std::string(file->content_type),
                        .headers = {{"Cache-Control", "no-cache"}, {"ETag", tag}}};
  if (message.if_none_match == tag) {
    response.status = 304;
  } else if (absl::StrContains(message.accept_encoding, "gzip")) {
    response.headers.emplace_back("Content-Encoding", "gzip");
    response.body = file->gzipped;
  } else {
    absl::StatusOr<std::string> content =
        Decompress(Compression::kGzip, file->gzipped, kFileBytesMax);
    GARAM_CHECK(content.ok());
    response.body = *std::move(content);
  }
  return response;
}

}  // namespace garam::console
