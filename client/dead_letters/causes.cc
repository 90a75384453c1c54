#include "client/dead_letters/causes.h"

#include <algorithm>
#include <functional>

#include "absl/strings/ascii.h"
#include "client/dead_letters/digest.h"
#include "common/text/utf8_prefix.h"

namespace garam::dead_letters {
namespace {

constexpr size_t kMessageBytesRead = 2'000;
constexpr size_t kCauseTextBytesMax = 300;
constexpr std::string_view kUuidShape = "00000000-0000-0000-0000-000000000000";

bool StartsWithUuid(std::string_view text) {
  const auto fits = [](char each, char shape) {
    return shape == '-' ? each == '-' : absl::ascii_isxdigit(each);
  };
  return std::ranges::equal(text.substr(0, kUuidShape.size()), kUuidShape, fits);
}

// Appends #, unless it continues a number such as 1.5, 1,000 or 12:30.
void AppendNumber(std::string& normalized) {
  if (normalized.ends_with("#.") || normalized.ends_with("#,") || normalized.ends_with("#:")) {
    normalized.pop_back();
  }
  if (!normalized.ends_with('#')) normalized += '#';
}

void AppendWord(std::string_view word, std::string& normalized) {
  const std::string_view digits = word.starts_with("0x") ? word.substr(2) : word;
  if (std::ranges::all_of(digits, absl::ascii_isxdigit) &&
      std::ranges::any_of(word, absl::ascii_isdigit)) {
    return AppendNumber(normalized);
  }
  for (const char each : word) {
    if (absl::ascii_isdigit(each)) {
      AppendNumber(normalized);
    } else {
      normalized += each;
    }
  }
}

// The length of the quoted text at the start of `rest`, or 0. The apostrophe in "can't" opens none.
size_t QuotedLength(std::string_view rest, std::string_view before) {
  if (rest.front() != '\'' && rest.front() != '"') return 0;
  if (!before.empty() && absl::ascii_isalnum(before.back())) return 0;
  const size_t end = rest.find(rest.front(), 1);
  return end == std::string_view::npos ? 0 : end + 1;
}

}  // namespace

std::string NormalizeMessage(std::string_view message) {
  std::string_view rest = Utf8Prefix(message, kMessageBytesRead);
  rest = rest.substr(0, rest.find_first_of("\r\n"));
  std::string normalized;
  while (!rest.empty()) {
    size_t length = QuotedLength(rest, normalized);
    if (length > 0) {
      normalized += fmt::format("{0}…{0}", rest.front());
    } else if (StartsWithUuid(rest)) {
      length = kUuidShape.size();
      AppendNumber(normalized);
    } else if (absl::ascii_isalnum(rest.front())) {
      length = std::ranges::find_if_not(rest, absl::ascii_isalnum) - rest.begin();
      AppendWord(rest.substr(0, length), normalized);
    } else {
      length = 1;
      normalized += rest.front();
    }
    rest.remove_prefix(length);
  }
  return std::string(Utf8Prefix(normalized, kCauseTextBytesMax));
}

Cause CauseOf(const Failure& failure) {
  Cause cause{.id = {},
              .exception = std::string(Utf8Prefix(failure.exception, kCauseTextBytesMax)),
              .message = NormalizeMessage(failure.message)};
  cause.id = Digest().Add(cause.exception).Add(cause.message).Hex();
  return cause;
}

void CauseCounter::Add(const Letter& letter, const History& history) {
  const Cause& cause = letter.cause;
  auto found = counts_.find(cause.id);
  if (found == counts_.end()) {
    if (counts_.size() == kCausesMax) {
      ++others_;
      return;
    }
    found = counts_.emplace(cause.id, CauseCount{cause}).first;
  }
  CauseCount& count = found->second;
  ++count.letters;
  if (history.IsSent(letter.id(), letter.stamp)) ++count.sent;
  if (letter.failure.topic.empty()) ++count.without_source;
  count.last_timestamp_ms = std::max(count.last_timestamp_ms, letter.record.timestamp_ms);
}

std::vector<CauseCount> CauseCounter::Counts() const {
  std::vector<CauseCount> counts;
  for (const auto& [_, count] : counts_) counts.push_back(count);
  std::ranges::stable_sort(counts, std::greater(), &CauseCount::letters);
  return counts;
}

}  // namespace garam::dead_letters
