// kafka-features.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <ostream>

#include "absl/strings/ascii.h"
#include "cli/kafka/cluster/feature_levels.h"
#include "cli/kafka/commands.h"
#include "common/text/numbers.h"
#include "proto/kafka/update_features.h"

namespace garam::cli {
namespace {

using Type = Option::Type;
using Levels = std::map<std::string, int16_t, std::less<>>;

enum class UpgradeType : int8_t { kUpgrade = 1, kSafeDowngrade = 2, kUnsafeDowngrade = 3 };

constexpr int32_t kFeaturesTimeoutMs = 60'000;

constexpr Option kFeaturesOptions[] = {
    {"command-config", "A properties file with the client's configuration.", Type::kText},
    {"bootstrap-server", "The brokers to connect to, as host:port, separated by commas.",
     Type::kText},
    {"bootstrap-controller",
     "The KRaft controllers to connect to. Garam's controllers do not serve the Kafka protocol: "
     "use --bootstrap-server.",
     Type::kText},
};
constexpr Option kFeaturesDescribe[] = {
    {"node-id", "Query this broker.", Type::kInteger},
};
constexpr Option kUpgrade[] = {
    {"metadata", "(DEPRECATED) The release whose metadata.version to set.", Type::kText},
    {"release-version", "The release whose feature levels to set, for example 4.0.", Type::kText},
    {.name = "feature",
     .help = "A feature and its new level, for example group.version=1.",
     .type = Type::kText,
     .is_repeatable = true},
    {"dry-run", "Validate the change without applying it."},
};
constexpr Option kDowngrade[] = {
    kUpgrade[0], kUpgrade[1], kUpgrade[2], {"unsafe", "Proceed even if metadata may be lost."},
    kUpgrade[3],
};
constexpr Option kDisable[] = {
    {.name = "feature", .help = "A feature.", .type = Type::kText, .is_repeatable = true},
    kDowngrade[3],
    kUpgrade[3],
};
constexpr Option kFeaturesMapping[] = {
    {"release-version", "The release, for example 4.0. The default is the latest.", Type::kText},
};
constexpr Option kFeaturesDependencies[] = {
    {.name = "feature",
     .help = "A feature and a level, for example group.version=1.",
     .type = Type::kText,
     .is_repeatable = true,
     .is_required = true},
};
constexpr Subcommand kFeaturesSubcommands[] = {
    {"describe", "Show the supported and finalized feature levels.", kFeaturesDescribe},
    {"upgrade", "Raise feature levels.", kUpgrade},
    {"downgrade", "Lower feature levels.", kDowngrade},
    {"disable", "Disable features.", kDisable},
    {"version-mapping", "Show the features of a release.", kFeaturesMapping},
    {"feature-dependencies", "Show the dependencies of features.", kFeaturesDependencies},
};
constexpr SubcommandSyntax kFeaturesSyntax{"kafka-features",
                                           "Shows and changes the feature levels of the cluster.",
                                           kFeaturesOptions,
                                           kFeaturesSubcommands,
                                           false,
                                           true};

absl::StatusOr<std::pair<std::string, int16_t>> ParseLevel(const std::string& text) {
  const size_t equals = text.find('=');
  if (equals == std::string::npos) {
    return absl::InvalidArgumentError(
        fmt::format("Can't parse feature=level string {}: equals sign not found.", text));
  }
  const std::string name(absl::StripAsciiWhitespace(text.substr(0, equals)));
  const std::string value(absl::StripAsciiWhitespace(text.substr(equals + 1)));
  int16_t level = 0;
  if (ParseNumber(value, level)) return std::pair(name, level);
  return absl::InvalidArgumentError(fmt::format(
      "Can't parse feature=level string {}: unable to parse {} as a short.", text, value));
}

std::string LevelName(std::string_view feature, int16_t level) {
  return feature == kMetadataVersion ? MetadataVersionName(level) : std::to_string(level);
}

absl::Status DescribeFeatures(client::Client& client, const Options& options, std::ostream& out) {
  const std::optional<int64_t> node = options.Number("node-id");
  if (node && *node < 0) {
    return absl::InvalidArgumentError(
        fmt::format("Invalid node id {}: must be non-negative.", *node));
  }
  const auto target =
      node ? client::Target::Node(static_cast<int32_t>(*node)) : client::Target::Any();
  ASSIGN_OR_RETURN(auto response, client.ApiVersions(target));
  std::sort(response.supported_features.begin(), response.supported_features.end(),
            [](const auto& a, const auto& b) { return a.name < b.name; });
  Levels levels;
  for (const auto& feature : response.finalized_features) {
    levels[feature.name] = feature.max_version_level;
  }
  const int64_t epoch = response.finalized_features_epoch;
  for (const auto& feature : response.supported_features) {
    out << fmt::format(
        "Feature: {:<40}  SupportedMinVersion: {:<15}  SupportedMaxVersion: {:<15}  "
        "FinalizedVersionLevel: {:<15}  Epoch: {}\n",
        feature.name, LevelName(feature.name, feature.min_version),
        LevelName(feature.name, feature.max_version), LevelName(feature.name, levels[feature.name]),
        epoch < 0 ? "-" : std::to_string(epoch));
  }
  return absl::OkStatus();
}

UpgradeType TypeOf(const Options& options) {
  if (options.words()[0] == "upgrade") return UpgradeType::kUpgrade;
  return options.Has("unsafe") ? UpgradeType::kUnsafeDowngrade : UpgradeType::kSafeDowngrade;
}

absl::Status Add(Levels& levels, const std::string& feature, int16_t level, UpgradeType type) {
  if (type == UpgradeType::kUpgrade && level < 1) {
    return absl::InvalidArgumentError(
        fmt::format("The upgradeType flag should be set to SAFE_DOWNGRADE or UNSAFE_DOWNGRADE when "
                    "the provided maxVersionLevel:{} is < 1.",
                    level));
  }
  if (levels.emplace(feature, level).second) return absl::OkStatus();
  return absl::InvalidArgumentError(
      fmt::format("Feature {} was specified more than once.", feature));
}

// The feature levels requested by the options of upgrade, downgrade or disable.
absl::StatusOr<Levels> RequestedLevels(const Options& options, std::ostream& out) {
  const UpgradeType type = TypeOf(options);
  Levels levels;
  if (options.words()[0] == "disable") {
    for (const std::string& feature : options.Texts("feature")) {
      RETURN_IF_ERROR(Add(levels, feature, 0, type));
    }
    return levels;
  }
  if (const auto release = options.Text("release-version")) {
    if (options.Has("metadata") || options.Has("feature")) {
      return absl::InvalidArgumentError(
          "Can not specify `release-version` with other feature flags.");
    }
    ASSIGN_OR_RETURN(const int16_t metadata, MetadataVersionLevel(*release));
    levels.emplace(kMetadataVersion, metadata);
    for (const auto& [feature, level] : LevelsOf(metadata)) {
      if (type != UpgradeType::kUpgrade || level > 0) levels.emplace(feature, level);
    }
    return levels;
  }
  if (const auto release = options.Text("metadata")) {
    out << " `metadata` flag is deprecated and may be removed in a future release.\n";
    ASSIGN_OR_RETURN(const int16_t metadata, MetadataVersionLevel(*release));
    levels.emplace(kMetadataVersion, metadata);
  }
  for (const std::string& text : options.Texts("feature")) {
    ASSIGN_OR_RETURN(const auto parsed, ParseLevel(text));
    RETURN_IF_ERROR(Add(levels, parsed.first, parsed.second, type));
  }
  return levels;
}

absl::Status Update(client::Client& client, const Options& options, std::ostream& out) {
  const std::string& action = options.words()[0];
  const bool is_dry_run = options.Has("dry-run");
  ASSIGN_OR_RETURN(const Levels levels, RequestedLevels(options, out));
  if (levels.empty()) {
    return absl::InvalidArgumentError(
        fmt::format("You must specify at least one feature to {}", action));
  }
  kafka::UpdateFeaturesRequest request;
  request.timeout_ms = kFeaturesTimeoutMs;
  request.validate_only = is_dry_run;
  for (const auto& [feature, level] : levels) {
    request.feature_updates.push_back(
        {feature, level, false, static_cast<int8_t>(TypeOf(options))});
  }
  // The update is atomic, so one status applies to all features.
  const absl::Status status =
      client.Send<kafka::UpdateFeaturesResponse>(client::Target::Controller(), request).status();
  for (const auto& [feature, level] : levels) {
    const bool is_disable = action == "disable";
    if (status.ok()) {
      out << fmt::format("{} {} {}\n", feature, is_dry_run ? "can be" : "was",
                         is_disable ? "disabled." : fmt::format("{}d to {}.", action, level));
    } else {
      out << fmt::format("{} {} {}{}. {}\n", is_dry_run ? "Can not" : "Could not", action, feature,
                         is_disable ? "" : fmt::format(" to {}", level),
                         std::string(status.message()));
    }
  }
  return status.ok() ? status
                     : absl::InvalidArgumentError(fmt::format("{} out of {} operation(s) failed.",
                                                              levels.size(), levels.size()));
}

absl::Status PrintMapping(const Options& options, std::ostream& out) {
  const std::string release = options.Text("release-version").value_or("4.4-IV2");
  ASSIGN_OR_RETURN(const int16_t metadata, MetadataVersionLevel(release));
  out << fmt::format("{}={} ({})\n", kMetadataVersion, metadata, release);
  for (const auto& [feature, level] : LevelsOf(metadata)) {
    out << fmt::format("{}={}\n", feature, level);
  }
  return absl::OkStatus();
}

absl::Status PrintDependencies(const Options& options, std::ostream& out) {
  const auto named = [](std::string_view feature, int16_t level) {
    return feature == kMetadataVersion
               ? fmt::format("{}={} ({})", feature, level, MetadataVersionName(level))
               : fmt::format("{}={}", feature, level);
  };
  for (const std::string& text : options.Texts("feature")) {
    ASSIGN_OR_RETURN(const auto parsed, ParseLevel(text));
    const auto& [feature, level] = parsed;
    ASSIGN_OR_RETURN(const std::vector<FeatureLevel> dependencies,
                     FeatureDependencies(feature, level));
    out << named(feature, level)
        << (dependencies.empty() ? " has no dependencies.\n" : " requires:\n");
    for (const FeatureLevel& dependency : dependencies) {
      out << "    " << named(dependency.feature, dependency.level) << "\n";
    }
  }
  return absl::OkStatus();
}

absl::Status ActOnFeatures(Invocation& invocation, const Options& options) {
  const std::string& action = options.words()[0];
  if (action == "version-mapping") return PrintMapping(options, invocation.out);
  if (action == "feature-dependencies") return PrintDependencies(options, invocation.out);
  if (!options.Has("bootstrap-server") && !options.Has("bootstrap-controller")) {
    return UsageError("You must specify either --bootstrap-controller or --bootstrap-server.");
  }
  ASSIGN_OR_RETURN(const auto client, MakeClient(invocation, options, "command-config"));
  return action == "describe" ? DescribeFeatures(*client, options, invocation.out)
                              : Update(*client, options, invocation.out);
}

}  // namespace

int RunKafkaFeatures(Invocation& invocation) {
  return RunWithSubcommands(invocation, kFeaturesSyntax,
                            [&](const Options& options) -> absl::StatusOr<int> {
                              RETURN_IF_ERROR(ActOnFeatures(invocation, options));
                              return 0;
                            });
}

}  // namespace garam::cli
