#include "cli/shared/topic_filter.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <fmt/format.h>
#include <pcre2.h>

namespace garam::cli {
namespace {

PCRE2_SPTR Characters(const std::string& text) { return reinterpret_cast<PCRE2_SPTR>(text.data()); }

// Like Kafka: turns commas into alternatives, and removes spaces and surrounding quotation marks.
std::string NormalizeExpression(const std::string& expression) {
  std::string plain;
  for (const char each : expression) {
    if (each != ' ') plain += each == ',' ? '|' : each;
  }
  const size_t begin = plain.find_first_not_of("\"'");
  if (begin == std::string::npos) return {};
  return plain.substr(begin, plain.find_last_not_of("\"'") - begin + 1);
}

}  // namespace

absl::StatusOr<TopicFilter> TopicFilter::Compile(const std::string& expression) {
  return CompilePattern(NormalizeExpression(expression));
}

absl::StatusOr<TopicFilter> TopicFilter::CompilePattern(const std::string& pattern) {
  int error = 0;
  PCRE2_SIZE at = 0;
  pcre2_code* code =
      pcre2_compile(Characters(pattern), pattern.size(),
                    PCRE2_ANCHORED | PCRE2_ENDANCHORED | PCRE2_UTF, &error, &at, nullptr);
  if (code == nullptr) {
    return absl::InvalidArgumentError(fmt::format("{} is an invalid regex.", pattern));
  }
  return TopicFilter(std::shared_ptr<void>(
      code, [](void* compiled) { pcre2_code_free(static_cast<pcre2_code*>(compiled)); }));
}

bool TopicFilter::Matches(const std::string& topic) const {
  const auto* code = static_cast<const pcre2_code*>(code_.get());
  pcre2_match_data* found = pcre2_match_data_create_from_pattern(code, nullptr);
  const int count = pcre2_match(code, Characters(topic), topic.size(), 0, 0, found, nullptr);
  pcre2_match_data_free(found);
  return count >= 0;
}

}  // namespace garam::cli
