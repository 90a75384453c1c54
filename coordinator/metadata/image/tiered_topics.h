// The topic configurations that concern tiered storage, as the controller stores them.
//
// Threads: any. Pure.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam {

bool IsTiered(const ConfigMap& configs);
bool DeletesOnDisable(const ConfigMap& configs);

// kInvalidConfig if the change would tier an internal topic, or drop remote records by accident.
absl::Status CheckTieringChange(std::string_view topic, const ConfigMap& before,
                                const ConfigMap& after);

}  // namespace garam
