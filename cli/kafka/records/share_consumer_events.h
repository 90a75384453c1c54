// Logs the warnings and the failed acknowledgements of a command's share consumer.
#pragma once

#include <fmt/format.h>

#include <functional>
#include <string_view>

#include "cli/shared/command.h"
#include "client/share/share_consumer.h"

namespace garam::cli {

inline client::ShareConsumer::Events LoggedShareEvents(
    const std::function<void(std::string_view)>& warn) {
  return {.warn = warn, .acknowledged = [warn](const client::AcknowledgeResult& result) {
            if (result.status.ok()) return;
            warn(fmt::format(
                "The records of {} from offset {} to {} may be delivered again, because their "
                "acknowledgement failed: {}",
                result.partition.ToString(), result.ranges.front().first, result.ranges.back().last,
                ErrorText(result.status)));
          }};
}

}  // namespace garam::cli
