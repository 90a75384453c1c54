#include "cli/garam/settings.h"

#include <fmt/format.h>

#include "cli/garam/hints.h"

namespace garam::cli {

absl::StatusOr<std::vector<client::ConfigChange>> ParseChanges(
    const std::vector<std::string>& set, const std::vector<std::string>& unset) {
  std::vector<client::ConfigChange> changes;
  for (const std::string& text : set) {
    const size_t equals = text.find('=');
    if (equals == std::string::npos || equals == 0) {
      return ErrorWithHint(fmt::format("invalid setting '{}'", text),
                           "Use KEY=VALUE, for example retention.ms=3600000.");
    }
    changes.push_back({text.substr(0, equals), text.substr(equals + 1)});
  }
  for (const std::string& key : unset) changes.push_back({key, {}});
  return changes;
}

}  // namespace garam::cli
