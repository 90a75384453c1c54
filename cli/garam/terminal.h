// An output destination: a terminal with a width and colours, or a file or pipe with neither.
//
// Threads: any.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace garam::cli {

enum class Colour { kNone, kGood, kWarning, kBad, kFaint, kBold };

struct Terminal {
  size_t columns = 0;  // 0 if the output is not a terminal.
  bool has_colour = false;

  // Escapes the control characters that are not in `kept` (common/escape.h), for text that comes
  // from the cluster. A file or a pipe gets the exact bytes.
  std::string Escape(std::string_view text, std::string_view kept = {}) const;
  std::string Paint(std::string_view text, Colour colour) const;
};

// Inspects a file descriptor. NO_COLOR and TERM=dumb disable colour.
Terminal TerminalOf(int descriptor);

// "1 partition", "3 partitions".
std::string Counted(size_t count, std::string_view what);

// The display width of UTF-8 text. A Korean character, for example, takes two columns.
size_t WidthOf(std::string_view text);

// Truncates `text` with an ellipsis if it is wider than `columns`.
std::string Shorten(std::string_view text, size_t columns);

}  // namespace garam::cli
