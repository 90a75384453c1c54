// What text goes to: a terminal with its width and colours, or a file, which gets neither.
//
// Threads: any.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace garam::cli {

enum class Colour { kNone, kGood, kWarning, kBad, kFaint, kBold };

struct Terminal {
  size_t columns = 0;  // 0: none, lines are as long as they are.
  bool has_colour = false;

  // Text from the cluster, with escapes for the control characters that are not in `kept`
  // (common/escape.h). A file or a pipe gets the exact bytes.
  std::string Escape(std::string_view text, std::string_view kept = {}) const;
  std::string Paint(std::string_view text, Colour colour) const;
};

// Of a descriptor. Without colour where NO_COLOR or TERM=dumb ask for that.
Terminal TerminalOf(int descriptor);

// "1 partition", "3 partitions".
std::string Counted(size_t count, std::string_view what);

// How many columns UTF-8 text takes: Korean letters take two.
size_t WidthOf(std::string_view text);

// `text` if it takes `columns` at most, else its beginning and an ellipsis.
std::string Shorten(std::string_view text, size_t columns);

}  // namespace garam::cli
