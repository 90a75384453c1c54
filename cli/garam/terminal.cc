#include "cli/garam/terminal.h"

#include <fmt/format.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <clocale>
#include <cstdlib>
#include <cwchar>

#include "absl/strings/ascii.h"
#include "common/escape.h"

namespace garam::cli {
namespace {

constexpr std::string_view kEllipsis = "…";

// A UTF-8 locale, independent of the user's. wcwidth takes its encoding from the locale.
locale_t Utf8() {
  static const locale_t kLocale = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  return kLocale;
}

// Removes the first character of `text` and returns its width. An invalid byte has width 1.
size_t TakeCharacter(std::string_view& text) {
  std::mbstate_t state{};
  wchar_t character = 0;
  const size_t size = std::mbrtowc(&character, text.data(), text.size(), &state);
  const bool is_invalid = size == 0 || size > text.size();
  text.remove_prefix(is_invalid ? 1 : size);
  return is_invalid ? 1 : static_cast<size_t>(std::max(0, wcwidth(character)));
}

// Switches the calling thread to the UTF-8 locale for the lifetime of the object.
class ScopedUtf8Locale {
 public:
  ScopedUtf8Locale() : before_(Utf8() == nullptr ? nullptr : uselocale(Utf8())) {}
  ~ScopedUtf8Locale() {
    if (before_ != nullptr) uselocale(before_);
  }
  ScopedUtf8Locale(const ScopedUtf8Locale&) = delete;
  ScopedUtf8Locale& operator=(const ScopedUtf8Locale&) = delete;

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
  const char* const no_color = std::getenv("NO_COLOR");
  const char* const kind = std::getenv("TERM");
  terminal.has_colour = (no_color == nullptr || *no_color == '\0') && kind != nullptr &&
                        std::string_view(kind) != "dumb";
  return terminal;
}

std::string Counted(size_t count, std::string_view what) {
  return fmt::format("{} {}{}", count, what, count == 1 ? "" : "s");
}

size_t WidthOf(std::string_view text) {
  const ScopedUtf8Locale guard;
  size_t columns = 0;
  while (!text.empty()) columns += TakeCharacter(text);
  return columns;
}

std::string Shorten(std::string_view text, size_t columns) {
  if (WidthOf(text) <= columns) return std::string(text);
  if (columns == 0) return {};
  const ScopedUtf8Locale guard;
  size_t taken = 0;
  std::string_view rest = text;
  while (true) {
    std::string_view after = rest;
    taken += TakeCharacter(after);
    if (taken > columns - 1) break;
    rest = after;
  }
  return fmt::format("{}{}", text.substr(0, text.size() - rest.size()), kEllipsis);
}

}  // namespace garam::cli
