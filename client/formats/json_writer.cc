#include "client/formats/json_writer.h"

#include <fmt/compile.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/locale/utf.hpp>
#include <cmath>
#include <utility>

#include "absl/strings/escaping.h"
#include "client/formats/numbers.h"

namespace garam::formats {
namespace {

// The ASCII characters that a string holds without an escape.
constexpr std::array<bool, 256> kIsPlain = [] {
  std::array<bool, 256> is_plain{};
  for (size_t c = ' '; c <= '~'; ++c) is_plain[c] = c != '"' && c != '\\';
  return is_plain;
}();
constexpr uint32_t kFirstAfterControls = 0xa0;

// Examines eight bytes at a time. The highest bit of a byte marks that it, or one before it, is
// not plain.
bool IsPlain(std::string_view text) {
  constexpr uint64_t kOnes = 0x0101010101010101;
  if (text.size() < sizeof(uint64_t)) {
    return std::ranges::all_of(text, [](char c) { return kIsPlain[static_cast<uint8_t>(c)]; });
  }
  uint64_t marks = 0;
  for (size_t at = 0; at < text.size(); at += sizeof(uint64_t)) {
    uint64_t word = 0;
    std::memcpy(&word, text.data() + std::min(at, text.size() - sizeof(word)), sizeof(word));
    marks |= word | (word + kOnes) | (word - kOnes * ' ') | ((word ^ kOnes * '"') - kOnes) |
             ((word ^ kOnes * '\\') - kOnes);
  }
  return (marks & kOnes * 0x80) == 0;
}

template <class Number>
void WriteReal(Number value, JsonWriter& out) {
  RealBuffer buffer;
  const std::string_view text = FormatReal(value, buffer);
  std::isfinite(value) ? out.Raw(text) : out.Quoted(text);
}

}  // namespace

JsonWriter::JsonWriter(size_t expected_bytes, size_t bytes_max)
    : bytes_max_(bytes_max),
      text_(std::min(expected_bytes, bytes_max), '\0'),
      at_(text_.data()),
      end_(at_ + text_.size()) {}

bool JsonWriter::Grow(size_t more_bytes) {
  const size_t used = size();
  if (more_bytes > bytes_max_ - used) is_full_ = true;
  if (is_full_) return false;
  text_.resize(std::min(bytes_max_, std::max(used + more_bytes, 2 * text_.size())));
  at_ = text_.data() + used;
  end_ = text_.data() + text_.size();
  return true;
}

void JsonWriter::Escape(uint32_t point) {
  constexpr std::string_view kCharacters = "\"\\\n\r\t", kLetters = "\"\\nrt";
  constexpr std::string_view kHex = "0123456789abcdef";
  Raw('\\');
  if (const size_t at = kCharacters.find(static_cast<char>(point)); at != std::string_view::npos) {
    return Raw(kLetters[at]);
  }
  Raw("u00");
  Raw(kHex[point >> 4]);
  Raw(kHex[point & 0xf]);
}

bool JsonWriter::String(std::string_view text) {
  if (!IsPlain(text)) return EscapedString(text);
  Quoted(text);
  return true;
}

bool JsonWriter::EscapedString(std::string_view text) {
  namespace utf = boost::locale::utf;
  const size_t start = size();
  const char* const end = text.data() + text.size();
  const char* unwritten = text.data();
  Raw('"');
  for (const char* at = unwritten; at != end;) {
    if (kIsPlain[static_cast<uint8_t>(*at)]) {
      ++at;
      continue;
    }
    const char* const character = at;
    const utf::code_point point = utf::utf_traits<char>::decode(at, end);
    if (!utf::is_valid_codepoint(point)) {
      Truncate(start);
      return false;
    }
    if (point >= kFirstAfterControls) continue;
    Raw(std::string_view(unwritten, character));
    Escape(point);
    unwritten = at;
  }
  Raw(std::string_view(unwritten, end));
  Raw('"');
  return true;
}

void JsonWriter::StringOrBytes(std::string_view text) {
  if (!String(text)) Base64Object(text);
}

void JsonWriter::Base64Object(std::string_view bytes) {
  Raw('{');
  Quoted(kBase64Key);
  Raw(':');
  Base64(bytes);
  Raw('}');
}

void JsonWriter::Base64(std::string_view bytes) {
  Quoted(absl::Base64Escape({bytes.data(), bytes.size()}));
}

void JsonWriter::Latin1(std::string_view bytes) {
  Raw('"');
  for (const char c : bytes) {
    const auto byte = static_cast<uint8_t>(c);
    if (kIsPlain[byte]) {
      Raw(c);
    } else if (byte < kFirstAfterControls) {
      Escape(byte);
    } else {
      Raw(static_cast<char>(0xc0 | byte >> 6));
      Raw(static_cast<char>(0x80 | (byte & 0x3f)));
    }
  }
  Raw('"');
}

void JsonWriter::Integer(int64_t value) {
  constexpr size_t kIntegerBytesMax = 20;
  if (HasRoom(kIntegerBytesMax)) at_ = fmt::format_to(at_, FMT_COMPILE("{}"), value);
}

void JsonWriter::Decimal(int64_t unscaled, int scale) {
  const auto places = static_cast<size_t>(scale);
  const auto bits = static_cast<uint64_t>(unscaled);
  const fmt::format_int magnitude(unscaled < 0 ? 0 - bits : bits);
  const std::string_view digits(magnitude.data(), magnitude.size());
  const size_t whole = digits.size() - std::min(places, digits.size());
  if (unscaled < 0) Raw('-');
  whole == 0 ? Raw('0') : Raw(digits.substr(0, whole));
  if (scale > 0) Raw('.');
  for (size_t i = digits.size(); i < places; ++i) Raw('0');
  Raw(digits.substr(whole));
}

void JsonWriter::Real(float value) { WriteReal(value, *this); }

// Most doubles in records have few decimal places, and an integer is much faster to format. No
// other number of up to 15 digits reads as the same double, so the result is the shortest.
void JsonWriter::Real(double value) {
  constexpr int kPlacesMax = 4;
  constexpr double kFactor = 1e4, kMagnitudeMax = 1e11;
  if (value == 0 || !(std::abs(value) < kMagnitudeMax)) return WriteReal(value, *this);
  auto unscaled = static_cast<int64_t>(value * kFactor + std::copysign(0.5, value));
  if (static_cast<double>(unscaled) / kFactor != value) return WriteReal(value, *this);
  int places = kPlacesMax;
  for (; places > 0 && unscaled % 10 == 0; --places) unscaled /= 10;
  Decimal(unscaled, places);
}

absl::StatusOr<std::string> JsonWriter::Finish() && {
  if (is_full_) {
    return absl::InvalidArgumentError(
        fmt::format("the record would take more than {} bytes as JSON", bytes_max_));
  }
  text_.resize(size());
  return std::move(text_);
}

}  // namespace garam::formats
