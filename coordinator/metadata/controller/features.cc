#include "coordinator/metadata/controller/features.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/status.h"
#include "coordinator/metadata/controller/controller_messages.h"
#include "coordinator/metadata/image/cluster_level.h"
#include "coordinator/metadata/image/metadata_codec.h"
#include "proto/controller.pb.h"

namespace garam {
namespace {

constexpr int16_t kMetadataVersionMin = 7;     // 3.3-IV3
constexpr int16_t kMetadataVersionFirst = 30;  // 4.3-IV0: of clusters of the first release.
constexpr int16_t kMetadataVersionMax = 33;    // 4.4-IV2
constexpr int16_t kShareVersionMax = kShareVersionWithDeadLetters;
constexpr int16_t kStreamsVersionMax = 1;
constexpr int16_t kTransactionVersionMax = 2;

constexpr std::array kFeatures = {
    Feature{kGroupVersionFeature, 0, 1, 1},
    Feature{kMetadataVersionFeature, kMetadataVersionMin, kMetadataVersionMax,
            kMetadataVersionFirst},
    Feature{kShareVersionFeature, 0, kShareVersionMax, 0},
    Feature{kStreamsVersionFeature, 0, kStreamsVersionMax, 0},
    Feature{kTransactionVersionFeature, 0, kTransactionVersionMax, 0},
};

// The levels of metadata.version that changed what Kafka's metadata holds: it goes back below none
// of them.
constexpr std::array<int16_t, 11> kMetadataChanged = {7, 8, 11, 13, 14, 15, 17, 23, 30, 32, 33};

const Feature* Find(std::string_view name) {
  const auto found = std::find_if(kFeatures.begin(), kFeatures.end(),
                                  [&](const Feature& feature) { return feature.name == name; });
  return found == kFeatures.end() ? nullptr : found;
}

absl::Status Refused(const FeatureUpdate& update, std::string_view why) {
  return MakeError(Errc::kInvalidUpdateVersion,
                   absl::StrCat("Invalid update version ", update.level, " for feature ",
                                update.name, ". ", std::string(why)));
}

absl::Status CheckMetadataDowngrade(const FeatureUpdate& update, int16_t current) {
  const bool loses =
      std::any_of(kMetadataChanged.begin(), kMetadataChanged.end(),
                  [&](int16_t level) { return update.level < level && level <= current; });
  if (!loses) return absl::OkStatus();
  return MakeError(Errc::kInvalidUpdateVersion,
                   absl::StrCat("Unsupported metadata.version downgrade from ", current, " to ",
                                update.level, ". ",
                                update.kind == FeatureUpdateKind::kUnsafeDowngrade
                                    ? "Unsafe metadata downgrade is not supported in this version."
                                    : "Refusing to perform the requested downgrade because it "
                                      "might delete metadata information."));
}

absl::Status Check(const FeatureUpdate& update, int16_t current) {
  if (update.level < 0) return Refused(update, "A feature version cannot be less than 0.");
  const Feature* feature = Find(update.name);
  if (feature == nullptr) return Refused(update, "This cluster does not support this feature.");
  // Level 0 takes a feature out of force, which metadata.version cannot be.
  if (update.level < feature->min || update.level > feature->max) {
    return Refused(update, absl::StrCat("This cluster only supports versions ", feature->min, "-",
                                        feature->max));
  }
  if (update.level < current && update.kind == FeatureUpdateKind::kUpgrade) {
    return Refused(update,
                   "Can't downgrade the version of this feature without setting the upgrade type "
                   "to either safe or unsafe downgrade.");
  }
  if (update.level > current && update.kind != FeatureUpdateKind::kUpgrade) {
    return Refused(update, "Can't downgrade to a newer version.");
  }
  if (update.name != kMetadataVersionFeature) return absl::OkStatus();
  return CheckMetadataDowngrade(update, current);
}

}  // namespace

uint32_t ClusterLevelFor(const FeatureUpdate& update) {
  constexpr uint32_t kNewerMetadataVersionsLevel = 2;
  if (update.name == kMetadataVersionFeature && update.level > kMetadataVersionFirst) {
    return kNewerMetadataVersionsLevel;
  }
  if (update.name == kShareVersionFeature && update.level > 0) return kShareGroupsLevel;
  const bool is_new =
      update.name == kTransactionVersionFeature || update.name == kStreamsVersionFeature;
  return is_new && update.level > 0 ? kTransactionsLevel : kMetadataFormatMin;
}

std::span<const Feature> SupportedFeatures() { return kFeatures; }

int16_t FeatureLevelOf(const MetadataImage& image, std::string_view name) {
  const auto set = image.feature_levels().find(std::string(name));
  if (set != image.feature_levels().end()) return set->second;
  const Feature* feature = Find(name);
  return feature == nullptr ? int16_t{0} : feature->unset;
}

std::string FirstFeatureLevels() {
  metadata::Command command = NewCommand();
  metadata::SetFeatureLevels& set = *command.mutable_set_feature_levels();
  for (const auto& [name, level] :
       {std::pair{kMetadataVersionFeature, kMetadataVersionMax},
        std::pair{kFormedLevelFeature, static_cast<int16_t>(kClusterLevelMax)},
        std::pair{kShareVersionFeature, kShareVersionMax},
        std::pair{kStreamsVersionFeature, kStreamsVersionMax},
        std::pair{kTransactionVersionFeature, kTransactionVersionMax}}) {
    metadata::FeatureLevel& feature = *set.add_features();
    feature.set_name(std::string(name));
    feature.set_level(level);
  }
  return command.SerializeAsString();
}

absl::StatusOr<std::string> PlanFeatureUpdates(const MetadataImage& image,
                                               const std::vector<FeatureUpdate>& updates) {
  metadata::SetFeatureLevels set;
  uint32_t cluster_level = kMetadataFormatMin;
  std::set<std::string_view> named;
  for (const FeatureUpdate& update : updates) {
    if (!named.insert(update.name).second) {
      return MakeError(
          Errc::kInvalidRequest,
          absl::StrCat("The feature ", update.name, " appears more than once in the request."));
    }
    const int16_t current = FeatureLevelOf(image, update.name);
    RETURN_IF_ERROR(Check(update, current));
    const uint32_t needed = ClusterLevelFor(update);
    RETURN_IF_ERROR(RequireLevel(image, needed, absl::StrCat("this ", update.name)));
    cluster_level = std::max(cluster_level, needed);
    // Only an operator sends an upgrade. Brokers confirm a feature with a downgrade.
    if (needed == kShareGroupsLevel && update.kind == FeatureUpdateKind::kUpgrade &&
        RequireLevel(image, kShareUpdatesLevel, "").ok()) {
      cluster_level = kShareUpdatesLevel;
    }
    if (update.level == current) continue;
    metadata::FeatureLevel& feature = *set.add_features();
    feature.set_name(update.name);
    feature.set_level(update.level);
  }
  // A new cluster has its features before it has their cluster level. An update that changes no
  // feature then still puts the level in force.
  if (set.features().empty() && cluster_level <= ClusterLevelOf(image)) return std::string();
  metadata::Command command = NewCommand(cluster_level);
  *command.mutable_set_feature_levels() = std::move(set);
  return command.SerializeAsString();
}

absl::StatusOr<UpdateFeatures::Reply> UpdateFeatures::Plan(ControllerTurn& turn) const {
  ASSIGN_OR_RETURN(std::string command, PlanFeatureUpdates(*turn.image, updates));
  if (!validate_only) RETURN_IF_ERROR(turn.propose(std::move(command)));
  return Reply();
}

void UpdateFeatures::Write(controller::Request& to) const {
  controller::UpdateFeatures& update = *to.mutable_update_features();
  update.set_validate_only(validate_only);
  for (const FeatureUpdate& from : updates) {
    controller::FeatureUpdate& feature = *update.add_updates();
    feature.set_name(from.name);
    feature.set_level(from.level);
    feature.set_kind(static_cast<int32_t>(from.kind));
  }
}

absl::StatusOr<UpdateFeatures> UpdateFeatures::Read(const controller::Request& proto) {
  const controller::UpdateFeatures& update = proto.update_features();
  UpdateFeatures request{.validate_only = update.validate_only()};
  for (const controller::FeatureUpdate& from : update.updates()) {
    if (from.kind() < static_cast<int32_t>(FeatureUpdateKind::kUpgrade) ||
        from.kind() > static_cast<int32_t>(FeatureUpdateKind::kUnsafeDowngrade) ||
        from.level() != static_cast<int16_t>(from.level())) {
      return MakeError(Errc::kInvalidRequest, "unknown kind of feature update");
    }
    request.updates.push_back({from.name(), static_cast<int16_t>(from.level()),
                               static_cast<FeatureUpdateKind>(from.kind())});
  }
  return request;
}

}  // namespace garam
