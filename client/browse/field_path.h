// The path to a field of a JSON document, in a subset of JSONPath: customer.id, $.customer.id,
// items[0].qty, items.0.qty, items[*].qty and $["a.b"].
//
// Threads: any. Pure.
// Errors:  kInvalidArgument, with the part of the path that is wrong.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace garam::browse {

// A step selects the member `name` of an object, and the element `index` of an array. The 0 in
// items.0 is both, and a wildcard is neither.
struct PathStep {
  bool is_any() const { return !name && !index; }

  std::optional<std::string> name{};
  std::optional<size_t> index{};
};

// The path "$" has no steps. "*" is an ordinary name in a path that has neither "$." nor brackets.
absl::StatusOr<std::vector<PathStep>> ParseFieldPath(std::string_view path);

}  // namespace garam::browse
