#include "cli/garam/terminal.h"

#include <fmt/format.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <clocale>
#include <cstdlib>
#include <cwchar>

#include "common/escape.h"

namespace garam::cli {
namespace {

constexpr std::string_view kEllipsis = "…";

// The locale that knows UTF-8 whatever the user's is; wcwidth has no other way to be told.
locale_t Utf8() {
  static const locale_t kLocale = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  return kLocale;
}

// Takes one letter from the front of `text`; returns its columns. A broken byte takes one.
size_t TakeLetter(std::string_view& text) {
  std::mbstate_t state{};
  wchar_t letter = 0;
  const size_t size = std::mbrtowc(&letter, text.data(), text.size(), &state);
  const bool is_broken = size == 0 || size > text.size();
  text.remove_prefix(is_broken ? 1 : size);
  return is_broken ? 1 : static_cast<size_t>(std::max(0, wcwidth(letter)));
}

// While it lives, this thread reads UTF-8.
class ReadsUtf8 {
 public:
  ReadsUtf8() : before_(Utf8() == nullptr ? nullptr : uselocale(Utf8())) {}
  ~ReadsUtf8() {
    if (before_ != nullptr) uselocale(before_);
  }
  ReadsUtf8(const ReadsUtf8&) = delete;
  ReadsUtf8& operator=(const ReadsUtf8&) = delete;

 private:
  const locale_t before_;
};

std::string_view CodeOf(Colour colour) {
  switch (colour) {
    case Colour::kNone:
      return "";
    case Colour::kGood:
      return "32";
    case Colour::kWarning:
      return "33";
    case Colour::kBad:
      return "31";
    case Colour::kFaint:
      return "2";
    case Colour::kBold:
      return "1";
  }
  return "";
}

}  // namespace

std::string Terminal::Escape(std::string_view text, std::string_view kept) const {
  return columns == 0 ? std::string(text) : EscapeControls(text, kept);
}

std::string Terminal::Paint(std::string_view text, Colour colour) const {
  if (!has_colour || colour == Colour::kNone || text.empty()) return std::string(text);
  return fmt::format("\x1b[{}m{}\x1b[0m", CodeOf(colour), text);
}

Terminal TerminalOf(int descriptor) {
  Terminal terminal;
  if (isatty(descriptor) == 0) return terminal;
  winsize size{};
  const bool is_known = ioctl(descriptor, TIOCGWINSZ, &size) == 0 && size.ws_col > 0;
  terminal.columns = is_known ? size.ws_col : 80;
  const char* const refused = std::getenv("NO_COLOR");
  const char* const kind = std::getenv("TERM");
  terminal.has_colour = (refused == nullptr || *refused == '\0') && kind != nullptr &&
                        std::string_view(kind) != "dumb";
  return terminal;
}

std::string Counted(size_t count, std::string_view what) {
  return fmt::format("{} {}{}", count, what, count == 1 ? "" : "s");
}

size_t WidthOf(std::string_view text) {
  const ReadsUtf8 guard;
  size_t columns = 0;
  while (!text.empty()) columns += TakeLetter(text);
  return columns;
}

std::string Shorten(std::string_view text, size_t columns) {
  if (WidthOf(text) <= columns) return std::string(text);
  if (columns == 0) return {};
  const ReadsUtf8 guard;
  size_t taken = 0;
  std::string_view rest = text;
  while (true) {
    std::string_view after = rest;
    taken += TakeLetter(after);
    if (taken > columns - 1) break;
    rest = after;
  }
  return fmt::format("{}{}", text.substr(0, text.size() - rest.size()), kEllipsis);
}

}  // namespace garam::cli
