// Lets one parser read both a listener's settings and a client's properties.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"

namespace garam {

// Returns the value of a key, which may be empty, or nothing if the key is not set.
using PropertyLookup = absl::FunctionRef<std::optional<std::string>(std::string_view key)>;

}  // namespace garam
