// The filter for a text or a regular expression.
#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <charconv>
#include <optional>

#include "client/browse/filter.h"

namespace garam::browse {
namespace {

constexpr int64_t kRe2MemoryBytesMax = 4 << 20;
// At worst, RE2 executes each instruction of its program for each byte. This many take about 1 s.
constexpr size_t kRe2StepsPerRecordMax = size_t{1} << 26;
constexpr size_t kUnicodeEscapeBytes = 6;

// The UTF-16 code unit of the \uXXXX at the start of `text`.
std::optional<uint32_t> EscapedCodeUnit(std::string_view text) {
  if (text.size() < kUnicodeEscapeBytes || !text.starts_with("\\u")) return std::nullopt;
  const char* const end = text.data() + kUnicodeEscapeBytes;
  uint32_t unit = 0;
  if (std::from_chars(text.data() + 2, end, unit, 16).ptr != end) return std::nullopt;
  return unit;
}

void AppendCodePoint(std::string& out, uint32_t code) {
  constexpr uint32_t kLeadBits[] = {0x00, 0xc0, 0xe0, 0xf0};
  const int continuations = (code >= 0x80) + (code >= 0x800) + (code >= 0x10000);
  out += static_cast<char>(kLeadBits[continuations] | (code >> (6 * continuations)));
  for (int i = continuations - 1; i >= 0; --i) {
    out += static_cast<char>(0x80 | ((code >> (6 * i)) & 0x3f));
  }
}

// Decodes the escape at the start of `text`, and returns its length. An invalid one is kept.
size_t AppendEscaped(std::string& out, std::string_view text) {
  constexpr std::string_view kLetters = "\"\\/bfnrt";
  constexpr std::string_view kMeanings = "\"\\/\b\f\n\r\t";
  if (const std::optional<uint32_t> unit = EscapedCodeUnit(text)) {
    const uint32_t low = EscapedCodeUnit(text.substr(kUnicodeEscapeBytes)).value_or(0);
    const bool is_pair = (*unit & 0xfc00) == 0xd800 && (low & 0xfc00) == 0xdc00;
    AppendCodePoint(out, is_pair ? 0x10000 + ((*unit & 0x3ff) << 10) + (low & 0x3ff) : *unit);
    return is_pair ? 2 * kUnicodeEscapeBytes : kUnicodeEscapeBytes;
  }
  const size_t letter = text.size() > 1 ? kLetters.find(text[1]) : std::string_view::npos;
  out += letter == std::string_view::npos ? '\\' : kMeanings[letter];
  return letter == std::string_view::npos ? 1 : 2;
}

// `text` need not be JSON.
void DecodeJsonEscapes(std::string_view text, std::string& out) {
  out.clear();
  for (size_t at = text.find('\\'); at != std::string_view::npos; at = text.find('\\')) {
    out += text.substr(0, at);
    text.remove_prefix(at + AppendEscaped(out, text.substr(at)));
  }
  out += text;
}

class TextFilter final : public Filter {
 public:
  TextFilter(const std::string& query, const re2::RE2::Options& options)
      : compiled_(query, options) {
    // The automaton of a literal is small enough that RE2 never needs its slow algorithm.
    if (compiled_.ok() && !options.literal()) {
      record_bytes_max_ = kRe2StepsPerRecordMax / static_cast<size_t>(compiled_.ProgramSize());
    }
  }

  const re2::RE2& compiled() const { return compiled_; }

 private:
  Match MatchBytes(std::string_view bytes, size_t earlier_bytes) override {
    if (earlier_bytes > record_bytes_max_) return Match::kUnknown;
    const size_t bytes_max = record_bytes_max_ - earlier_bytes;
    if (Find(bytes, bytes_max)) return Match::kYes;
    if (bytes.find('\\') != std::string_view::npos) {
      DecodeJsonEscapes(bytes, decoded_);
      if (Find(decoded_, bytes_max)) return Match::kYes;
    }
    return bytes.size() > bytes_max ? Match::kUnknown : Match::kNo;
  }

  bool Find(std::string_view text, size_t bytes_max) const {
    return compiled_.Match({text.data(), text.size()}, 0, std::min(text.size(), bytes_max),
                           re2::RE2::UNANCHORED, nullptr, 0);
  }

  const re2::RE2 compiled_;
  size_t record_bytes_max_ = SIZE_MAX;
  std::string decoded_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Filter>> NewTextFilter(const std::string& query, Syntax syntax,
                                                      bool is_case_sensitive) {
  if (query.size() > kQueryBytesMax) {
    return absl::InvalidArgumentError(
        fmt::format("the query must have at most {} bytes", kQueryBytesMax));
  }
  re2::RE2::Options options;
  options.set_log_errors(false);
  options.set_max_mem(kRe2MemoryBytesMax);
  options.set_never_capture(true);
  options.set_literal(syntax == Syntax::kText);
  options.set_case_sensitive(is_case_sensitive);
  auto filter = std::make_unique<TextFilter>(query, options);
  if (!filter->compiled().ok()) {
    return absl::InvalidArgumentError(
        fmt::format("the query is not a valid RE2 expression: {}", filter->compiled().error()));
  }
  return std::unique_ptr<Filter>(std::move(filter));
}

}  // namespace garam::browse
