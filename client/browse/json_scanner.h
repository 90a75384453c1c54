// Steps through JSON text, and skips values without validating them. That takes a fraction of a
// parser's time (docs/design/schemas.md).
//
// Threads:   one.
// Ownership: the text outlives the scanner and its results.
// Errors:    false or nothing, if the text ends before the value does.
#pragma once

#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>

namespace garam::browse {

// Replaces `out` with `text`, which need not be JSON. An invalid escape is kept.
void DecodeJsonEscapes(std::string_view text, std::string& out);

class JsonScanner {
 public:
  explicit JsonScanner(std::string_view text = {})
      : at_(text.data()), end_(text.data() + text.size()) {}

  // These three pass over white space first.
  bool IsAtEnd() {
    while (at_ != end_ && Is(kSpace, *at_)) ++at_;
    return at_ == end_;
  }
  // The next character, or 0 at the end.
  char Peek() { return IsAtEnd() ? '\0' : *at_; }
  bool Take(char wanted) {
    if ((at_ == end_ || *at_ != wanted) && Peek() != wanted) return false;
    ++at_;
    return true;
  }

  // The contents of a string whose first quote has been taken, with their escapes.
  [[gnu::always_inline]] std::optional<std::string_view> TakeRestOfString() {
    const char* const start = at_;
    for (const char* at = FindQuoteOrBackslash(start); at != end_;) {
      if (*at == '"') {
        at_ = at + 1;
        return std::string_view(start, at);
      }
      if (++at != end_) at = FindQuoteOrBackslash(at + 1);
    }
    return std::nullopt;
  }

  // A number, true, false or null, or whatever is in its place.
  std::string_view TakeWord() {
    const char* const start = at_;
    const char* at = start;
    while (at != end_ && !Is(kSpace | kComma | kClosing, *at)) ++at;
    at_ = at;
    return {start, at};
  }

  [[gnu::always_inline]] bool SkipValue() {
    const char first = Peek();
    if (!Is(kQuote | kOpening, first)) return !TakeWord().empty();
    ++at_;
    return first == '"' ? TakeRestOfString().has_value() : SkipRestOfContainer();
  }

 private:
  static constexpr uint8_t kQuote = 1, kBackslash = 2, kOpening = 4, kClosing = 8, kComma = 16,
                           kSpace = 32;
  static constexpr std::array<uint8_t, 256> kKinds = [] {
    std::array<uint8_t, 256> kinds{};
    kinds['"'] = kQuote;
    kinds['\\'] = kBackslash;
    kinds['{'] = kinds['['] = kOpening;
    kinds['}'] = kinds[']'] = kClosing;
    kinds[','] = kComma;
    kinds[' '] = kinds['\t'] = kinds['\n'] = kinds['\r'] = kSpace;
    return kinds;
  }();

  static constexpr uint64_t kOnes = 0x0101010101010101;

  static bool Is(unsigned kinds, char c) { return (kKinds[static_cast<uint8_t>(c)] & kinds) != 0; }

  // Examines eight bytes at a time. The lowest mark is exact, and the others do not matter.
  [[gnu::always_inline]] const char* FindQuoteOrBackslash(const char* at) const {
    static_assert(std::endian::native == std::endian::little);
    for (uint64_t word = 0; end_ - at >= 8; at += 8) {
      std::memcpy(&word, at, sizeof(word));
      const uint64_t marks =
          (((word ^ kOnes * '"') - kOnes) | ((word ^ kOnes * '\\') - kOnes)) & ~word & kOnes * 0x80;
      if (marks != 0) return at + std::countr_zero(marks) / 8;
    }
    while (at != end_ && !Is(kQuote | kBackslash, *at)) ++at;
    return at;
  }

  bool SkipRestOfContainer();

  const char* at_;
  const char* end_;
};

}  // namespace garam::browse
