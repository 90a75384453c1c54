#pragma once

#include <string_view>

#include "absl/status/status.h"

namespace garam {

// The rules of a topic's name: 1 to 249 characters of [a-zA-Z0-9._-], neither "." nor "..".
// kInvalidTopicName.
absl::Status CheckTopicName(std::string_view name);

}  // namespace garam
