// The text of files that people hand over, as their editor, shell or spreadsheet saved it: UTF-8 or
// UTF-16, with or without a byte-order mark, with lines that end in LF, CR LF or CR.
//
// What comes out is UTF-8 without a mark, and each line ends in '\n'. Text in another code page is
// an error, not a guess. Errors are kInvalidConfig, one line for whoever wrote the file.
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

// The whole text of a file, for JSON, CSV and lists; common/properties.h reads those files. Errors
// say "cannot read moves.json: …" or "moves.json line 3: …".
absl::StatusOr<std::string> ReadTextFile(const std::string& path);

// The same for bytes that are here already. Errors say "line 3: …".
absl::StatusOr<std::string> DecodeText(std::string_view bytes);

// The two halves of ReadTextFile, for formats in which some lines do not matter.

// The bytes of a file as they are; a pipe will do.
absl::StatusOr<std::string> ReadFileBytes(const std::string& path);

// As DecodeText, but lines in another code page are left as they are: CheckUtf8 tells.
absl::StatusOr<std::string> DecodeLines(std::string_view bytes);

// An error that says what to do unless `text` is UTF-8.
absl::Status CheckUtf8(std::string_view text);

// `text` with U+FFFD in the place of what is not UTF-8, as Kafka reads the strings of requests.
std::string MendUtf8(std::string_view text);

// `error` with `place` ("moves.json ", "line 3: ") in front of what it says.
absl::Status ErrorAt(std::string_view place, const absl::Status& error);

}  // namespace garam
