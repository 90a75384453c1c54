#include "broker/gateway/handlers/group_calls.h"

#include "absl/container/flat_hash_set.h"
#include "common/status.h"

namespace garam {

std::vector<std::string> EachOnce(const std::vector<std::string_view>& names) {
  absl::flat_hash_set<std::string_view> seen;
  std::vector<std::string> once;
  for (const std::string_view name : names) {
    if (seen.insert(name).second) once.emplace_back(name);
  }
  return once;
}

absl::Status CheckTopicsOfGroup(Request& request, const std::vector<std::string_view>& topics) {
  TopicChecks checks(request, AclOperation::kDescribe);
  for (const std::string_view topic : topics) RETURN_IF_ERROR(checks.Check(topic));
  return absl::OkStatus();
}

absl::StatusOr<std::shared_ptr<Partition>> FindCoordinatorHere(Broker& broker,
                                                               std::string_view topic,
                                                               std::string_view key) {
  const std::shared_ptr<const TopicImage> of = broker.image()->FindTopic(topic);
  if (of == nullptr) {
    return MakeError(Errc::kCoordinatorNotAvailable,
                     "the coordinator's internal topic does not exist yet");
  }
  absl::StatusOr<std::shared_ptr<Partition>> partition =
      broker.Find(of->id, GroupPartition(key, static_cast<int32_t>(of->partitions.size())));
  if (partition.ok()) return partition;
  return MakeError(Errc::kNotCoordinator, "this broker is not the coordinator: find it again");
}

}  // namespace garam
