// The delivery windows of a share group, for the response that describes a group.
#pragma once

#include <boost/json/object.hpp>

#include "client/requests/share_groups.h"

namespace garam::console {

// Adds the members `window` and `window_error` of the schema GroupPartition to `result`.
void AddShareWindow(const client::ShareWindows& windows, const client::TopicPartition& partition,
                    boost::json::object& result);

}  // namespace garam::console
