#include "common/text/text_file.h"

#include <algorithm>
#include <array>
#include <boost/locale/utf.hpp>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <iterator>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/status.h"

namespace garam {
namespace {

namespace utf = boost::locale::utf;

constexpr std::string_view kInvalidUtf16 = "incomplete UTF-16 character: save the file as UTF-8";

absl::Status InvalidFile(std::string_view what) { return MakeError(Errc::kInvalidConfig, what); }

// Ends every line in '\n'.
void UnifyLineEnds(std::string& text) {
  auto to = text.begin();
  for (auto from = text.begin(); from != text.end(); ++from) {
    if (*from == '\r') {
      if (std::next(from) != text.end() && *std::next(from) == '\n') continue;
      *from = '\n';
    }
    *to++ = *from;
  }
  text.erase(to, text.end());
}

// An error for the line in which the text `before` ends.
absl::Status InvalidLine(std::string before, std::string_view what) {
  UnifyLineEnds(before);
  const auto line = std::count(before.begin(), before.end(), '\n') + 1;
  return InvalidFile(absl::StrCat("line ", line, ": ", std::string(what)));
}

absl::StatusOr<std::string> FromUtf16(std::string_view bytes, bool big_endian) {
  std::u16string units;
  units.reserve(bytes.size() / 2);
  for (size_t at = 0; at + 1 < bytes.size(); at += 2) {
    const auto first = static_cast<uint8_t>(bytes[at]);
    const auto second = static_cast<uint8_t>(bytes[at + 1]);
    units += static_cast<char16_t>(big_endian ? first << 8 | second : second << 8 | first);
  }
  std::string text;
  text.reserve(units.size());
  for (auto at = units.cbegin(); at != units.cend();) {
    const utf::code_point point = utf::utf_traits<char16_t>::decode(at, units.cend());
    if (point == utf::illegal || point == utf::incomplete) return InvalidLine(text, kInvalidUtf16);
    utf::utf_traits<char>::encode(point, std::back_inserter(text));
  }
  if (bytes.size() % 2 != 0) return InvalidLine(text, kInvalidUtf16);
  return text;
}

// Converts UTF-16 to UTF-8 and removes the byte-order mark. Line endings are unchanged.
absl::StatusOr<std::string> ToUtf8(std::string_view bytes) {
  if (bytes.starts_with(kUtf8Mark)) return std::string(bytes.substr(kUtf8Mark.size()));
  if (bytes.starts_with(kUtf16LittleMark)) return FromUtf16(bytes.substr(2), false);
  if (bytes.starts_with(kUtf16BigMark)) return FromUtf16(bytes.substr(2), true);
  // These files begin with an ASCII character, which has a zero byte next to it only in UTF-16.
  if (bytes.size() >= 2 && (bytes[0] == '\0') != (bytes[1] == '\0')) {
    return FromUtf16(bytes, bytes[0] == '\0');
  }
  return std::string(bytes);
}

}  // namespace

absl::Status ErrorAt(std::string_view place, const absl::Status& error) {
  return MakeError(ErrcOf(error), absl::StrCat(std::string(place), error.message()));
}

absl::Status CheckUtf8(std::string_view text) {
  for (auto at = text.begin(); at != text.end();) {
    const auto from = at;
    const utf::code_point point = utf::utf_traits<char>::decode(at, text.end());
    if (point != utf::illegal && point != utf::incomplete) continue;
    return InvalidFile(absl::StrCat("the byte 0x", absl::Hex(static_cast<uint8_t>(*from)),
                                    " is not UTF-8: save it as UTF-8"));
  }
  return absl::OkStatus();
}

std::string ReplaceInvalidUtf8(std::string_view text) {
  constexpr utf::code_point kReplacement = 0xFFFD;
  std::string result;
  for (auto at = text.begin(); at != text.end();) {
    const auto from = at;
    utf::code_point point = utf::utf_traits<char>::decode(at, text.end());
    if (point == utf::illegal || point == utf::incomplete) {
      at = std::next(from);
      point = kReplacement;
    }
    utf::utf_traits<char>::encode(point, std::back_inserter(result));
  }
  return result;
}

absl::StatusOr<std::string> DecodeLines(std::string_view bytes) {
  ASSIGN_OR_RETURN(std::string text, ToUtf8(bytes));
  UnifyLineEnds(text);
  if (const size_t zero = text.find('\0'); zero != std::string::npos) {
    return InvalidLine(text.substr(0, zero), "a zero byte: this is not a text file");
  }
  return text;
}

absl::StatusOr<std::string> DecodeText(std::string_view bytes) {
  ASSIGN_OR_RETURN(std::string text, DecodeLines(bytes));
  int number = 0;
  for (std::string_view rest = text; !rest.empty();) {
    ++number;
    const size_t end = std::min(rest.find('\n'), rest.size() - 1);
    if (absl::Status status = CheckUtf8(rest.substr(0, end + 1)); !status.ok()) {
      return ErrorAt(absl::StrCat("line ", number, ": "), status);
    }
    rest.remove_prefix(end + 1);
  }
  return text;
}

absl::StatusOr<std::string> ReadFileBytes(const std::string& path) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "rb"),
                                                             &std::fclose);
  std::string bytes;
  std::array<char, 16384> part;
  for (size_t count = 1; file != nullptr && count > 0;) {
    count = std::fread(part.data(), 1, part.size(), file.get());
    bytes.append(part.data(), count);
  }
  if (file == nullptr || std::ferror(file.get()) != 0) {
    return InvalidFile(absl::StrCat("cannot read ", path, ": ", std::strerror(errno)));
  }
  return bytes;
}

absl::StatusOr<std::string> ReadTextFile(const std::string& path) {
  ASSIGN_OR_RETURN(const std::string bytes, ReadFileBytes(path));
  absl::StatusOr<std::string> text = DecodeText(bytes);
  if (!text.ok()) return ErrorAt(path + " ", text.status());
  return text;
}

}  // namespace garam
