#include "client/browse/field_path.h"

#include <fmt/format.h>

#include <charconv>
#include <utility>

#include "client/core/hint.h"
#include "common/status.h"
#include "common/text/numbers.h"

namespace garam::browse {
namespace {

absl::Status InvalidFieldPath(std::string_view expected, std::string_view rest) {
  return client::WithHint(
      absl::InvalidArgumentError(
          fmt::format("The field path is invalid: expected {} {}.", expected,
                      rest.empty() ? "at its end" : fmt::format("at \"{}\"", rest))),
      R"(Write a path such as customer.id, $.items[0].qty, items[*].qty or $["a.b"].)");
}

bool TakePathCharacter(std::string_view& rest, char wanted) {
  if (!rest.starts_with(wanted)) return false;
  rest.remove_prefix(1);
  return true;
}

absl::StatusOr<PathStep> TakeQuotedName(std::string_view& rest) {
  const char quote = rest.front();
  rest.remove_prefix(1);
  std::string name;
  while (!TakePathCharacter(rest, quote)) {
    if (rest.empty()) return InvalidFieldPath("a closing quote", rest);
    if (TakePathCharacter(rest, '\\') && !rest.starts_with(quote) && !rest.starts_with('\\')) {
      return InvalidFieldPath("a quote or a backslash after the backslash", rest);
    }
    name += rest.front();
    rest.remove_prefix(1);
  }
  return PathStep{.name = std::move(name)};
}

absl::StatusOr<PathStep> TakeSubscript(std::string_view& rest) {
  if (rest.starts_with('"') || rest.starts_with('\'')) return TakeQuotedName(rest);
  if (TakePathCharacter(rest, '*')) return PathStep{};
  size_t index = 0;
  const auto [end, error] = std::from_chars(rest.data(), rest.data() + rest.size(), index);
  if (error != std::errc()) return InvalidFieldPath("an index from 0, * or a quoted name", rest);
  rest.remove_prefix(static_cast<size_t>(end - rest.data()));
  return PathStep{.index = index};
}

absl::StatusOr<PathStep> TakeName(std::string_view& rest, bool has_wildcards) {
  const std::string_view name = rest.substr(0, rest.find_first_of(".[]"));
  if (name.empty()) return InvalidFieldPath("a name", rest);
  rest.remove_prefix(name.size());
  if (has_wildcards && name == "*") return PathStep{};
  PathStep step{.name = std::string(name)};
  if (size_t index = 0; ParseNumber(name, index)) step.index = index;
  return step;
}

}  // namespace

absl::StatusOr<std::vector<PathStep>> ParseFieldPath(std::string_view path) {
  // A name may begin with a dollar sign, as $ref does.
  const bool has_root = path == "$" || path.starts_with("$.") || path.starts_with("$[");
  const bool has_wildcards = has_root || path.contains('[');
  std::string_view rest = path.substr(has_root ? 1 : 0);
  std::vector<PathStep> steps;
  if (!has_root && !rest.starts_with('[')) {
    ASSIGN_OR_RETURN(steps.emplace_back(), TakeName(rest, has_wildcards));
  }
  while (!rest.empty()) {
    if (TakePathCharacter(rest, '.')) {
      ASSIGN_OR_RETURN(steps.emplace_back(), TakeName(rest, has_wildcards));
      continue;
    }
    if (!TakePathCharacter(rest, '[')) return InvalidFieldPath("a dot or [", rest);
    ASSIGN_OR_RETURN(steps.emplace_back(), TakeSubscript(rest));
    if (!TakePathCharacter(rest, ']')) return InvalidFieldPath("]", rest);
  }
  return steps;
}

}  // namespace garam::browse
