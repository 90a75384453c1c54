// Text from clients (names, records) in a form that is safe for logs, terminals, metrics and JSON.
//
// An escape is written as in a shell's $'…', so different names stay different and can be typed.
// A backslash is not escaped: text that needs no escape stays as it is.
//
// Threads: any; no state.
#pragma once

#include <string>
#include <string_view>

namespace garam {

// `text` with \xNN for each byte that is not UTF-8.
std::string EscapeInvalidUtf8(std::string_view text);

// As EscapeInvalidUtf8, and also with \n, \r, \t or \xNN for control characters (C0, DEL, C1) that
// are not in `kept`.
std::string EscapeControls(std::string_view text, std::string_view kept = {});

// Turns serialized JSON whose strings may hold any bytes into valid JSON without control
// characters. Each byte that was not UTF-8 becomes the text \xNN in its string.
std::string EscapeSerializedJson(std::string_view json);

// `text` as one argument of a shell command. The result has no control characters.
std::string ShellWord(std::string_view text);

}  // namespace garam
