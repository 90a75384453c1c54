// The filter for a text or a regular expression.
#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>

#include "absl/strings/ascii.h"
#include "client/browse/filter.h"
#include "client/browse/json_scanner.h"

namespace garam::browse {
namespace {

constexpr int64_t kRe2MemoryBytesMax = 4 << 20;
// At worst, RE2 executes each instruction of its program for each byte. This many take about 1 s.
constexpr size_t kRe2StepsPerRecordMax = size_t{1} << 26;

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
    if (bytes.contains('\\')) {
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
  // In Unicode, s and k have a third case, which keeps RE2 from its fast search for a prefix.
  if (options.literal() && std::ranges::all_of(query, absl::ascii_isascii)) {
    options.set_encoding(re2::RE2::Options::EncodingLatin1);
  }
  auto filter = std::make_unique<TextFilter>(query, options);
  if (!filter->compiled().ok()) {
    return absl::InvalidArgumentError(
        fmt::format("the query is not a valid RE2 expression: {}", filter->compiled().error()));
  }
  return std::unique_ptr<Filter>(std::move(filter));
}

}  // namespace garam::browse
