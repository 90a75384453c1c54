#include "storage/stores/xml.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "common/text/numbers.h"
#include "common/text/text_file.h"
#include "security/sasl/text.h"

namespace garam::storage {
namespace {

constexpr int kXmlDepthMax = 16;
constexpr char kXmlSpace[] = " \t\r\n";

// Removes the text up to and including `end` from `rest`, and returns the part before `end`.
std::optional<std::string_view> TakeUntil(std::string_view& rest, std::string_view end) {
  const size_t at = rest.find(end);
  if (at == std::string_view::npos) return std::nullopt;
  const std::string_view taken = rest.substr(0, at);
  rest.remove_prefix(at + end.size());
  return taken;
}

// The same for the `>` that ends a tag, which may also occur in the value of an attribute.
std::optional<std::string_view> TakeTag(std::string_view& rest) {
  const std::string_view begin = rest;
  for (size_t at = 0; (at = rest.find_first_of("\"'>")) != std::string_view::npos;) {
    const std::string_view mark = rest.substr(at, 1);
    rest.remove_prefix(at + 1);
    if (mark == ">") return begin.substr(0, begin.size() - rest.size() - 1);
    if (!TakeUntil(rest, mark)) break;
  }
  return std::nullopt;
}

bool AppendEntity(std::string_view name, std::string& text) {
  constexpr std::pair<std::string_view, char> kEntities[] = {
      {"amp", '&'}, {"lt", '<'}, {"gt", '>'}, {"quot", '"'}, {"apos", '\''}};
  for (const auto& [known, character] : kEntities) {
    if (name != known) continue;
    text += character;
    return true;
  }
  if (!sasl::SkipPrefix(name, "#")) return false;
  const int base = sasl::SkipPrefix(name, "x") ? 16 : 10;
  uint32_t code = 0;
  if (!ParseNumber(name, code, base) || code > 0x10FFFF) return false;
  // UTF-8 has six bits in each byte after the first.
  constexpr uint32_t kFirstByte[] = {0, 0xC0, 0xE0, 0xF0};
  int following = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  text += static_cast<char>(kFirstByte[following] | (code >> (6 * following)));
  while (following-- > 0) text += static_cast<char>(0x80 | ((code >> (6 * following)) & 0x3F));
  return true;
}

bool AppendUnescaped(std::string_view escaped, std::string& text) {
  while (const std::optional<std::string_view> plain = TakeUntil(escaped, "&")) {
    text += *plain;
    const std::optional<std::string_view> name = TakeUntil(escaped, ";");
    if (!name || !AppendEntity(*name, text)) return false;
  }
  text += escaped;
  return true;
}

class XmlReader {
 public:
  using Visit = std::function<void(std::string_view, const std::string&)>;

  XmlReader(std::string_view document, const Visit& visit) : rest_(document), visit_(visit) {}

  bool Read() {
    sasl::SkipPrefix(rest_, kUtf8Mark);
    while (const std::optional<std::string_view> text = TakeUntil(rest_, "<")) {
      if (!(depth_ == 0 ? IsSpace(*text) : AppendUnescaped(*text, text_)) || !ReadMarkup()) {
        return false;
      }
    }
    return has_root_ && depth_ == 0 && IsSpace(rest_);
  }

 private:
  static bool IsSpace(std::string_view text) {
    return text.find_first_not_of(kXmlSpace) == std::string_view::npos;
  }

  // Reads what follows a `<`.
  bool ReadMarkup() {
    if (rest_.starts_with('?')) return TakeUntil(rest_, "?>").has_value();
    if (rest_.starts_with("!--")) return TakeUntil(rest_, "-->").has_value();
    if (sasl::SkipPrefix(rest_, "![CDATA[")) {
      const std::optional<std::string_view> data = TakeUntil(rest_, "]]>");
      text_ += data.value_or("");
      return data.has_value() && depth_ > 0;
    }
    std::string_view tag = TakeTag(rest_).value_or("");
    const bool is_end = sasl::SkipPrefix(tag, "/");
    const std::string_view name = tag.substr(0, tag.find_first_of(" \t\r\n/"));
    if (name.empty() || name.starts_with('!')) return false;
    if (is_end) return Close(name);
    return Open(name) && (!tag.ends_with('/') || Close(name));
  }

  bool Open(std::string_view name) {
    if (depth_ == kXmlDepthMax || (depth_ == 0 && std::exchange(has_root_, true))) return false;
    path_.append(depth_++ > 0 ? "/" : "").append(name);
    text_.clear();
    return true;
  }

  bool Close(std::string_view name) {
    const size_t begin = path_.rfind('/') + 1;
    if (depth_ == 0 || std::string_view(path_).substr(begin) != name) return false;
    visit_(path_, text_);
    path_.resize(--depth_ > 0 ? begin - 1 : 0);
    text_.clear();
    return true;
  }

  std::string_view rest_;
  const Visit& visit_;
  std::string path_;
  std::string text_;
  int depth_ = 0;
  bool has_root_ = false;
};

}  // namespace

bool VisitXml(std::string_view document,
              const std::function<void(std::string_view path, const std::string& text)>& visit) {
  return XmlReader(document, visit).Read();
}

std::string XmlText(std::string_view document, std::string_view name) {
  std::optional<std::string> found;
  const bool is_valid = VisitXml(document, [&](std::string_view path, const std::string& text) {
    if (!found && path.substr(path.rfind('/') + 1) == name) found = text;
  });
  return is_valid ? found.value_or("") : "";
}

}  // namespace garam::storage
