#include "coordinator/groups/base/assigned_group.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "common/status.h"
#include "coordinator/groups/base/group_errors.h"

namespace garam {
namespace {

absl::Status CheckName(std::string_view field, std::string_view name) {
  if (!std::all_of(name.begin(), name.end(), absl::ascii_isspace)) return absl::OkStatus();
  return InvalidRequest(absl::StrCat(std::string(field), " can't be empty."));
}

}  // namespace

absl::Status CheckMemberId(std::string_view member_id) { return CheckName("MemberId", member_id); }

absl::Status CheckHeartbeatIds(std::string_view group,
                               const std::optional<std::string>& instance_id,
                               const std::optional<std::string>& rack) {
  RETURN_IF_ERROR(CheckName("GroupId", group));
  if (instance_id) RETURN_IF_ERROR(CheckName("InstanceId", *instance_id));
  if (rack) RETURN_IF_ERROR(CheckName("RackId", *rack));
  return absl::OkStatus();
}

absl::Status CheckStaticMember(const StaticMembers& members, const std::string& member,
                               const std::string& instance) {
  const auto owner = members.find(instance);
  if (owner == members.end()) return UnknownMember();
  return owner->second == member ? absl::OkStatus() : InstanceFenced();
}

}  // namespace garam
