#include "broker/gateway/handlers/groups/group_features.h"

#include <memory>
#include <string>
#include <utility>

#include "broker/gateway/handlers/handlers.h"
#include "common/status.h"
#include "coordinator/metadata/controller/controller.h"
#include "coordinator/metadata/controller/features.h"
#include "coordinator/metadata/image/cluster_level.h"

namespace garam {
namespace {

constexpr Duration kFeatureConfirmationWait = Millis(5000);

absl::Status AsRetriableByGroupMembers(const absl::Status& status) {
  if (status.ok()) return status;
  return MakeError(Errc::kCoordinatorNotAvailable, std::string(status.message()));
}

}  // namespace

absl::Status CheckShareGroupsEnabled(Request& request) {
  if (FeatureLevelOf(*request.broker().image(), kShareVersionFeature) > 0) return absl::OkStatus();
  return MakeError(Errc::kUnsupportedVersion,
                   "Share groups are not enabled on this cluster. Enable them with "
                   "kafka-features upgrade --feature share.version=2.");
}

void EnsureFeatureClusterLevel(const RequestPtr& request, std::string_view feature,
                               absl::AnyInvocable<void(absl::Status) &&> done) {
  Broker& broker = request->broker();
  const std::shared_ptr<const MetadataImage> image = broker.image();
  // Setting the feature to its current value raises the level. As a downgrade, the update cannot
  // enable a feature that an operator has just disabled.
  const FeatureUpdate confirmation{std::string(feature), FeatureLevelOf(*image, feature),
                                   FeatureUpdateKind::kSafeDowngrade};
  if (confirmation.level == 0) {  // It was disabled after the handler checked it.
    return std::move(done)(MakeError(Errc::kCoordinatorNotAvailable, confirmation.name + " is 0"));
  }
  if (ClusterLevelOf(*image) >= ClusterLevelFor(confirmation)) {
    return std::move(done)(absl::OkStatus());
  }
  // A controller that is too old for the feature would confirm it without raising the level.
  const absl::Status supported = RequireLevel(*image, ClusterLevelFor(confirmation), feature);
  if (!supported.ok()) return std::move(done)(AsRetriableByGroupMembers(supported));
  broker.AskController(UpdateFeatures{{confirmation}},
                       broker.clock().Mono() + kFeatureConfirmationWait, request->services().shard,
                       [done = std::move(done)](const absl::Status& status) mutable {
                         std::move(done)(AsRetriableByGroupMembers(status));
                       });
}

}  // namespace garam
