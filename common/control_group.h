// The memory and CPU limits that Linux control groups (cgroups v1 and v2) impose on this process,
// as in a container, a pod or a systemd unit.
//
// Threads: any.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"

namespace garam {

struct ControlGroupLimits {
  std::optional<int64_t> memory_bytes{};
  std::optional<double> cores{};  // The CPU quota; 0.5 is half a core.
};

// Returns the content of a file, or nullopt if it cannot be read.
using FileReader = absl::FunctionRef<std::optional<std::string>(const std::string& path)>;

// The tightest limits of the process's cgroup and its ancestors. An unset field means no limit.
ControlGroupLimits ReadControlGroupLimits(FileReader read);

}  // namespace garam
