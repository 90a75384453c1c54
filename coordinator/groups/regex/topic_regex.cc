#include "coordinator/groups/regex/topic_regex.h"

#include <re2/re2.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "common/status.h"

namespace garam {
namespace {

// Of a compiled expression and what matching it keeps.
constexpr int64_t kMemoryMax = 1 << 20;

// RE2 expands Unicode classes and counted repetitions before it applies kMemoryMax, which can take
// seconds. In repetitions; the maximum takes some tens of milliseconds.
constexpr size_t kExpansionMax = 20'000;
constexpr size_t kUnicodeClassExpansion = 200;

// The upper count of the repetition whose text follows its opening brace; 0 if there is none.
size_t RepetitionsOf(std::string_view text) {
  size_t count = 0;
  bool has_comma = false;
  size_t lower = 0;
  for (const char letter : text) {
    if (letter == '}') return std::max(lower, count);
    if (letter == ',' && !std::exchange(has_comma, true)) {
      lower = std::exchange(count, 0);
    } else if (absl::ascii_isdigit(static_cast<unsigned char>(letter))) {
      // RE2 refuses larger counts by itself.
      count = std::min<size_t>(count * 10 + static_cast<size_t>(letter - '0'), 1000);
    } else {
      break;
    }
  }
  return 0;
}

// An upper bound: it also counts quoted text that only looks like a class or a repetition.
size_t ExpansionOf(std::string_view expression) {
  size_t expansion = 0;
  for (size_t i = 0; i + 1 < expression.size(); ++i) {
    if (expression[i] == '{') expansion += RepetitionsOf(expression.substr(i + 1));
    if (expression[i] != '\\') continue;
    const char escaped = expression[++i];
    if (escaped == 'p' || escaped == 'P') expansion += kUnicodeClassExpansion;
    if (escaped == 'x') ++i;  // A brace here begins a code point.
  }
  return expansion;
}

std::unique_ptr<re2::RE2> CompileRe2(const std::string& expression) {
  re2::RE2::Options options;
  options.set_log_errors(false);
  options.set_max_mem(kMemoryMax);
  return std::make_unique<re2::RE2>(expression, options);
}

// In the words of Kafka's brokers, which have RE2 from another hand.
std::string FaultOf(const re2::RE2& compiled) {
  switch (compiled.error_code()) {
    case re2::RE2::NoError:
      return {};
    case re2::RE2::ErrorMissingBracket:
      return "missing closing ]";
    case re2::RE2::ErrorMissingParen:
      return "missing closing )";
    case re2::RE2::ErrorTrailingBackslash:
      return "trailing backslash at end of expression";
    case re2::RE2::ErrorRepeatArgument:
      return "missing argument to repetition operator";
    case re2::RE2::ErrorRepeatSize:
      return "invalid repeat count";
    case re2::RE2::ErrorRepeatOp:
      return "invalid nested repetition operator";
    case re2::RE2::ErrorBadPerlOp:
      return "invalid or unsupported Perl syntax";
    case re2::RE2::ErrorBadNamedCapture:
      return "invalid named capture";
    case re2::RE2::ErrorBadEscape:
      return "invalid escape sequence";
    case re2::RE2::ErrorBadCharRange:
      return "invalid character class range";
    default:
      return compiled.error();
  }
}

}  // namespace

std::string TopicRegex::Fault(const std::string& expression) {
  return FaultOf(*CompileRe2(expression));
}

TopicRegex::TopicRegex(std::unique_ptr<re2::RE2> compiled) : compiled_(std::move(compiled)) {}
TopicRegex::TopicRegex(TopicRegex&&) noexcept = default;
TopicRegex& TopicRegex::operator=(TopicRegex&&) noexcept = default;
TopicRegex::~TopicRegex() = default;

absl::StatusOr<TopicRegex> TopicRegex::Compile(const std::string& expression) {
  if (ExpansionOf(expression) > kExpansionMax) {
    return MakeError(Errc::kInvalidRegex,
                     "The regular expression has too many Unicode classes or counted repetitions.");
  }
  std::unique_ptr<re2::RE2> compiled = CompileRe2(expression);
  if (!compiled->ok()) {
    return MakeError(Errc::kInvalidRegex, absl::StrCat("SubscribedTopicRegex `", expression,
                                                       "` is not a valid regular expression: ",
                                                       FaultOf(*compiled), "."));
  }
  return TopicRegex(std::move(compiled));
}

bool TopicRegex::Matches(const std::string& name) const {
  return re2::RE2::FullMatch(name, *compiled_);
}

size_t TopicRegex::CostOf(const std::string& name) const {
  return static_cast<size_t>(compiled_->ProgramSize()) * (name.size() + 1);
}

std::optional<std::vector<std::string>> TopicRegex::Matching(
    const GroupTopics& topics, absl::FunctionRef<bool()> is_over,
    const std::function<bool(const std::string&)>& is_visible) const {
  std::vector<std::string> names;
  bool over = false;
  topics.ForEachName([&](const std::string& name) {
    over = over || is_over();
    if (!over && Matches(name) && (!is_visible || is_visible(name))) names.push_back(name);
  });
  return over ? std::nullopt : std::optional(std::move(names));
}

}  // namespace garam
