#include "cli/garam/backup/backup_store.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <filesystem>
#include <map>
#include <utility>
#include <vector>

#include "cli/shared/time_text.h"
#include "client/backup/tiered/store_listing.h"
#include "client/core/hint.h"
#include "common/status.h"
#include "common/text/variables.h"
#include "storage/stores/open_store.h"

namespace garam::cli {
namespace {

using MissingCause = backup::MissingOffsets::Cause;

absl::StatusOr<backup::Location> OpenStoreLocation(const std::string& url) {
  storage::StoreTexts environment;
  for (const auto& [name, value] : ProcessVariables()) {
    if (storage::IsStoreVariable(name)) environment[name] = value;
  }
  auto store = storage::OpenObjectStoreAt(url, environment);
  if (!store.ok()) return backup::WithStoreHint(store.status());
  return backup::Location(std::shared_ptr<storage::ObjectStore>(*std::move(store)));
}

struct StoredClusters {
  backup::Location location;
  std::vector<std::string> prefixes{};  // Empty for a backup.
};

absl::StatusOr<StoredClusters> FindClustersAt(const backup::Location& location) {
  if (location.store == nullptr) {
    // The errors of a backup describe any other directory.
    std::error_code error;
    if (std::filesystem::exists(location.name + "/" + backup::kManifestName, error) || error) {
      return StoredClusters{location};
    }
    const absl::StatusOr<backup::Location> root = OpenStoreLocation(location.name);
    if (!root.ok()) return StoredClusters{location};
    auto prefixes = backup::FindStoredClusters(*root->store);
    return StoredClusters{*root, std::move(prefixes).value_or(std::vector<std::string>())};
  }
  ASSIGN_OR_RETURN(const auto manifest,
                   backup::SizeOfObject(*location.store, backup::kManifestName));
  if (manifest) return StoredClusters{location};
  ASSIGN_OR_RETURN(auto prefixes, backup::FindStoredClusters(*location.store));
  if (!prefixes.empty()) return StoredClusters{location, std::move(prefixes)};
  return client::ErrorWithHint(
      fmt::format("{} has neither a backup nor the objects of a tiered cluster", location.name),
      "Name the prefix of `garam backup`, or the brokers' bucket and rsm.config.key.prefix.");
}

absl::Status AskForOneCluster(Session& session, const StoredClusters& found,
                              const backup::RestoreOptions& options) {
  Table table({"store_id", "cluster_id", "topics", "snapshot"});
  for (const std::string& prefix : found.prefixes) {
    ASSIGN_OR_RETURN(const backup::StoredCluster cluster,
                     backup::OpenStoredCluster(found.location, prefix, options, false));
    const auto if_known = [&](const std::string& text) {
      return OrNull(cluster.snapshot_ms > 0 ? std::optional(text) : std::nullopt);
    };
    const backup::Manifest& manifest = cluster.source.manifest;
    table.Add({prefix.substr(0, prefix.size() - 1), if_known(manifest.cluster_id),
               manifest.topics.size(), if_known(SavedTimeText(cluster.snapshot_ms))});
  }
  session.Print(table);
  return client::ErrorWithHint(
      fmt::format("{} has the objects of {} clusters", found.location.name, found.prefixes.size()),
      fmt::format("Name one of them: {}/STORE_ID.", found.location.name));
}

absl::Status CheckHasMatchingTopic(const backup::StoredCluster& cluster,
                                   const backup::RestoreOptions& options) {
  std::vector<std::string> names;
  for (const backup::Topic& topic : cluster.source.manifest.topics) {
    if (options.matches(topic.name)) return absl::OkStatus();
    names.push_back(topic.name);
  }
  return client::ErrorWithHint(
      fmt::format("{} has no matching topic to restore", cluster.source.name),
      fmt::format("Its snapshot has {}{}{}.", Counted(names.size(), "topic"),
                  names.empty() ? "" : ": ", fmt::join(names, ", ")));
}

const char* NameOfCause(MissingCause cause) {
  if (cause == MissingCause::kNotTiered) return "not_tiered";
  if (cause == MissingCause::kAbandoned) return "abandoned";
  return cause == MissingCause::kNotUploaded ? "not_uploaded" : "missing";
}

boost::json::array JsonTexts(const std::vector<std::string>& texts) {
  boost::json::array array;
  for (const std::string& text : texts) array.emplace_back(text);
  return array;
}

}  // namespace

std::string SavedTimeText(int64_t time_ms) {
  // The limit is the end of the year 9999.
  return UtcTimeText("%FT%TZ", std::min<int64_t>(time_ms, 253'402'300'799'000));
}

absl::StatusOr<backup::Location> OpenLocation(const std::string& text) {
  if (!text.contains("://")) return backup::Location(text);
  return OpenStoreLocation(text);
}

absl::StatusOr<std::optional<backup::StoredCluster>> OpenIfTiered(
    Session& session, const backup::Location& location, const backup::RestoreOptions& options,
    backup::Meter& meter) {
  ASSIGN_OR_RETURN(const StoredClusters found, FindClustersAt(location));
  if (found.prefixes.empty()) return std::optional<backup::StoredCluster>();
  if (found.prefixes.size() > 1) return AskForOneCluster(session, found, options);
  const bool with_records = !session.options().Has("only-acls");
  ASSIGN_OR_RETURN(
      backup::StoredCluster cluster,
      backup::OpenStoredCluster(found.location, found.prefixes.front(), options, with_records));
  session.PrintNote(fmt::format("restoring from {}", cluster.source.name));
  for (const std::string& fault : cluster.faults) meter.Warn(fault);
  for (const std::string& id : cluster.unknown_topics) {
    meter.Warn(fmt::format(
        "the store has records of the topic with ID {0}, which the snapshot lacks; unless it was "
        "deleted, restore it with --topic={0} --rename={0}=NAME",
        id));
  }
  if (!cluster.faults.empty() && !options.allows_incomplete) {
    return client::ErrorWithHint(
        cluster.faults.front(),
        "Leave the topic out with --topic, or add --allow-incomplete. If objects "
        "are missing or damaged, you can also put them back.");
  }
  if (with_records) RETURN_IF_ERROR(CheckHasMatchingTopic(cluster, options));
  return std::optional(std::move(cluster));
}

boost::json::object ReportMissing(const backup::StoredCluster& cluster, int64_t now_ms,
                                  backup::Meter& meter) {
  boost::json::array missing;
  std::map<std::string, size_t> untiered;
  for (const auto& [cause, topic, partition, offsets] : cluster.missing) {
    missing.push_back(boost::json::object{{"topic", topic},
                                          {"partition", partition},
                                          {"first_offset", offsets.from},
                                          {"last_offset", offsets.to - 1},
                                          {"cause", NameOfCause(cause)}});
    if (cause == MissingCause::kNotTiered) {
      untiered[topic] += static_cast<size_t>(offsets.to - offsets.from);
    } else if (cause == MissingCause::kNotUploaded) {
      meter.Warn(fmt::format("{}-{} lacks offsets {} to {}, which were not uploaded", topic,
                             partition, offsets.from, offsets.to - 1));
    } else if (cause == MissingCause::kAbandoned) {
      meter.Warn(
          fmt::format("{}-{} had lost records or started again, so its earlier objects with "
                      "offsets {} to {} are not restored",
                      topic, partition, offsets.from, offsets.to - 1));
    }
  }
  for (const auto& [topic, count] : untiered) {
    meter.Warn(fmt::format("topic {} was not tiered, so it lacks its {}", topic,
                           Counted(count, "offset")));
  }
  for (const std::string& lowered : cluster.lowered_offsets) meter.Warn(lowered);
  if (cluster.has_stale_ends) {
    meter.Warn("a partition was unavailable for the snapshot, so the logs may lack more offsets");
  }
  if (cluster.snapshot_ms > 0) {
    const int64_t age_s = std::max<int64_t>(now_ms - cluster.snapshot_ms, 0) / 1000;
    meter.Warn(fmt::format(
        "the snapshot is from {}, {} ago; the restore lacks later changes of topics, ACLs and "
        "group offsets, and later records that were not uploaded",
        SavedTimeText(cluster.snapshot_ms), Counted(static_cast<size_t>(age_s), "second")));
  }
  meter.Warn("each partition ends at its own last upload, so a transaction may be incomplete");
  return {{"snapshot_ms", cluster.snapshot_ms},
          {"missing", std::move(missing)},
          {"unknown_topic_ids", JsonTexts(cluster.unknown_topics)},
          {"faults", JsonTexts(cluster.faults)}};
}

absl::Status CheckAllRestored(const backup::StoredCluster& cluster,
                              const backup::RestoreOptions& options) {
  if (!cluster.faults.empty()) {
    return client::ErrorWithHint(
        fmt::format("the restore is incomplete: {}", cluster.faults.front()),
        "The other partitions are restored and can be used. The warnings name all faults.");
  }
  if (cluster.unknown_topics.empty() || options.is_selective) return absl::OkStatus();
  return client::ErrorWithHint(
      fmt::format("the restore lacks {} that the snapshot does not name",
                  Counted(cluster.unknown_topics.size(), "topic")),
      "Everything else is restored and can be used. The warnings say how to restore the rest.");
}

}  // namespace garam::cli
