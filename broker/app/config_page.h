// The manual's reference of broker configuration keys, generated from the registry.
#pragma once

#include <string>

namespace garam {

// Returns the Markdown of docs/broker-configs.md.
std::string ConfigPage();

}  // namespace garam
