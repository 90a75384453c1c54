// Reads text files that users supply, as their editor, shell or spreadsheet saved them: UTF-8 or
// UTF-16, with or without a byte-order mark, and with LF, CR LF or CR line endings.
//
// The result is UTF-8 without a byte-order mark, with '\n' line endings. Any other encoding is an
// error and is not guessed. Errors are kInvalidConfig, with a one-line message for the file's
// author.
//
// Threads: any.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace garam {

// Byte-order marks.
inline constexpr std::string_view kUtf8Mark = "\xEF\xBB\xBF";
inline constexpr std::string_view kUtf16LittleMark = "\xFF\xFE";
inline constexpr std::string_view kUtf16BigMark = "\xFE\xFF";

// Reads a whole text file, such as JSON, CSV or a list. For properties files, use
// common/text/properties.h. Errors say "cannot read moves.json: …" or "moves.json line 3: …".
absl::StatusOr<std::string> ReadTextFile(const std::string& path);

// As ReadTextFile, for bytes in memory. Errors say "line 3: …".
absl::StatusOr<std::string> DecodeText(std::string_view bytes);

// The two steps of ReadTextFile, for formats in which the encoding of some lines does not matter.
// ReadFileBytes returns the raw bytes of a file or pipe.

// The bytes of a file as they are; a pipe will do.
absl::StatusOr<std::string> ReadFileBytes(const std::string& path);

// As DecodeText, but leaves lines in another encoding unchanged. CheckUtf8 detects them.
absl::StatusOr<std::string> DecodeLines(std::string_view bytes);

// Fails, with advice for the user, unless `text` is UTF-8.
absl::Status CheckUtf8(std::string_view text);

// `text` with U+FFFD for each invalid byte, which is how Kafka decodes the strings of requests.
std::string ReplaceInvalidUtf8(std::string_view text);

// `error` with `place` ("moves.json ", "line 3: ") prepended to its message.
absl::Status ErrorAt(std::string_view place, const absl::Status& error);

}  // namespace garam
