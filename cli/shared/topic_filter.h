// Selects topics by a regular expression in the syntax of java.util.regex. The expression must
// match the whole name.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"

namespace garam::cli {

class TopicFilter {
 public:
  // Commas separate alternatives, as in most of Kafka's commands.
  static absl::StatusOr<TopicFilter> Compile(const std::string& expression);
  // Takes the pattern literally as a regular expression, as a consumer's subscription does.
  static absl::StatusOr<TopicFilter> CompilePattern(const std::string& pattern);

  bool Matches(const std::string& topic) const;

 private:
  explicit TopicFilter(std::shared_ptr<void> code) : code_(std::move(code)) {}

  std::shared_ptr<void> code_;  // A pcre2_code.
};

}  // namespace garam::cli
