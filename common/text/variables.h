// Environment variables as a value, so that decisions do not depend on the process.
//
// Threads: any, while no thread changes the process's environment.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace garam {

using Variables = std::vector<std::pair<std::string, std::string>>;

Variables ProcessVariables();
std::optional<std::string> FindVariable(const Variables& variables, std::string_view name);

}  // namespace garam
