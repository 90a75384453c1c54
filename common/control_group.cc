#include "common/control_group.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace garam {
namespace {

constexpr char kRoot[] = "/sys/fs/cgroup";

// Returns nullopt for "max" and -1, which mean no limit, and for text that is not a number.
std::optional<int64_t> Limit(std::optional<std::string> text) {
  int64_t value = 0;
  if (!text.has_value() || !absl::SimpleAtoi(*text, &value) || value <= 0) return std::nullopt;
  return value;
}

template <typename T>
void Tighten(std::optional<T>& limit, std::optional<T> other) {
  if (other.has_value()) limit = std::min(limit.value_or(*other), *other);
}

std::optional<double> Cores(std::optional<int64_t> quota, std::optional<int64_t> period) {
  if (!quota.has_value() || !period.has_value()) return std::nullopt;
  return static_cast<double>(*quota) / static_cast<double>(*period);
}

// For "/a/b", returns "/a/b", "/a" and "". In a container the path may be the host's, and then only
// the root exists. "". In a container the path may be the host's, and only the last is there.
std::vector<std::string> GroupAndAncestors(std::string path) {
  std::vector<std::string> groups;
  for (; path.size() > 1; path.resize(path.rfind('/'))) groups.push_back(path);
  groups.emplace_back();
  return groups;
}

void ReadVersion2(const std::string& group, FileReader read, ControlGroupLimits& limits) {
  const std::string directory = absl::StrCat(kRoot, group);
  Tighten(limits.memory_bytes, Limit(read(directory + "/memory.max")));
  const std::vector<std::string> quota_and_period =
      absl::StrSplit(read(directory + "/cpu.max").value_or(""), ' ');
  if (quota_and_period.size() != 2) return;
  Tighten(limits.cores, Cores(Limit(quota_and_period[0]), Limit(quota_and_period[1])));
}

}  // namespace

ControlGroupLimits ReadControlGroupLimits(FileReader read) {
  ControlGroupLimits limits;
  // Lines look like 4:cpu,cpuacct:/group for version 1, and 0::/group for version 2.
  const std::string membership = read("/proc/self/cgroup").value_or("");
  for (const absl::string_view line : absl::StrSplit(membership, '\n')) {
    const std::vector<std::string> fields = absl::StrSplit(line, absl::MaxSplits(':', 2));
    if (fields.size() != 3 || !fields[2].starts_with('/')) continue;
    const std::vector<std::string> controllers = absl::StrSplit(fields[1], ',');
    const auto has = [&](std::string_view name) {
      return std::ranges::contains(controllers, name);
    };
    for (const std::string& group : GroupAndAncestors(fields[2])) {
      if (has("")) ReadVersion2(group, read, limits);
      if (has("memory")) {
        const std::string directory = absl::StrCat(kRoot, "/memory", group);
        Tighten(limits.memory_bytes, Limit(read(directory + "/memory.limit_in_bytes")));
      }
      if (has("cpu")) {
        const std::string directory = absl::StrCat(kRoot, "/cpu", group);
        Tighten(limits.cores, Cores(Limit(read(directory + "/cpu.cfs_quota_us")),
                                    Limit(read(directory + "/cpu.cfs_period_us"))));
      }
    }
  }
  return limits;
}

}  // namespace garam
