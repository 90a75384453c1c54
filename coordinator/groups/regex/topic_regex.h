// A subscription by regular expression: RE2's syntax, as in Kafka, so matching takes time linear in
// the topic's name whatever a client writes. Linear in the expression's length as well, at worst:
// so all of the topics are matched within a time limit.
//
// Threads: any.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "coordinator/groups/base/group_topics.h"

namespace re2 {
class RE2;
}

namespace garam {

class TopicRegex {
 public:
  // kInvalidRegex, with what is wrong: no expression of this syntax, or one that takes too much
  // memory.
  static absl::StatusOr<TopicRegex> Compile(const std::string& expression);

  // What is wrong with an expression; empty for those that Compile takes.
  static std::string Fault(const std::string& expression);

  TopicRegex(TopicRegex&&) noexcept;
  TopicRegex& operator=(TopicRegex&&) noexcept;
  ~TopicRegex();

  // The whole name, not a part of it.
  bool Matches(const std::string& name) const;
  // An upper bound of the steps that Matches takes.
  size_t CostOf(const std::string& name) const;
  // Ascending. Nothing when `is_over` says so before all names have been looked at. If
  // `is_visible` is set, the result has only the names that it accepts.
  std::optional<std::vector<std::string>> Matching(
      const GroupTopics& topics, absl::FunctionRef<bool()> is_over,
      const std::function<bool(const std::string&)>& is_visible = nullptr) const;

 private:
  explicit TopicRegex(std::unique_ptr<re2::RE2> compiled);

  std::unique_ptr<re2::RE2> compiled_;
};

}  // namespace garam
