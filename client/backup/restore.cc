#include "client/backup/restore.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "client/backup/acl_plan.h"
#include "client/backup/backup_reader.h"
#include "client/backup/batches.h"
#include "client/backup/plan.h"
#include "client/core/hint.h"

namespace garam::backup {
namespace {

struct Selected {
  std::vector<Topic> topics;
  std::map<size_t, size_t> indexes;  // From the index in the manifest to the index in `topics`.
};

// A restore may skip an unfinished topic only if no finished run had a topic of that name.
absl::Status CheckNeverSaved(const Manifest& manifest, const std::string& name) {
  const auto earlier = std::find_if(
      manifest.topics.rbegin(), manifest.topics.rend(),
      [&](const Topic& topic) { return topic.saved_ms > 0 && SourceNameOf(topic.name) == name; });
  if (earlier == manifest.topics.rend()) return absl::OkStatus();
  return client::ErrorWithHint(
      fmt::format(
          "topic {} is being saved again from the beginning, and that backup has not finished",
          name),
      fmt::format("Finish the backup, add --allow-incomplete, or leave the topic out with --topic. "
                  "`--topic {0} --rename {0}={1}` restores its earlier records.",
                  earlier->name, name));
}

// An entry that was saved again from the beginning lacks what compaction had removed by then.
absl::Status CheckReachesBack(const Manifest& manifest, const Topic& topic, int64_t until_ms) {
  if (IsReplaced(topic.name) || !TombstoneRetentionMs(topic)) return absl::OkStatus();
  const auto earlier = std::ranges::find_if(manifest.topics, [&](const Topic& each) {
    return each.id == topic.id && each.generation < topic.generation && each.saved_ms >= until_ms;
  });
  if (earlier == manifest.topics.end()) return absl::OkStatus();
  return client::ErrorWithHint(
      fmt::format(
          "topic {} was saved again after the time of --until, so it may lack keys of that time",
          topic.name),
      fmt::format("Use `--topic {0} --rename {0}={1}`, or add --allow-incomplete.", earlier->name,
                  topic.name));
}

absl::StatusOr<Selected> SelectTopics(const RestoreSource& source, const RestoreOptions& options,
                                      Meter& meter) {
  const Manifest& manifest = source.manifest;
  Selected selected;
  for (size_t i = 0; i < manifest.topics.size(); ++i) {
    const Topic& topic = manifest.topics[i];
    if (!options.matches(topic.name)) continue;
    if (topic.saved_ms == 0 && !options.allows_incomplete) {
      const auto takes_its_name = [&](const auto& rename) { return rename.second == topic.name; };
      if (std::ranges::none_of(options.renames, takes_its_name))
        RETURN_IF_ERROR(CheckNeverSaved(manifest, topic.name));
      meter.Warn(
          fmt::format("skipping topic {}, whose first backup has not finished; "
                      "--allow-incomplete restores the part that was saved",
                      topic.name));
      continue;
    }
    meter.WarnIfStale(topic);
    selected.indexes[i] = selected.topics.size();
    selected.topics.push_back(topic);
  }
  if (!options.with_groups) RemoveGroups(selected.topics);
  if (selected.topics.empty()) {
    return client::ErrorWithHint(fmt::format("{} has no matching topic to restore", source.name),
                                 "`garam backup --verify DIR` lists the topics of a backup.");
  }
  RETURN_IF_ERROR(RenameTopics(options.renames, selected.topics));
  return selected;
}

absl::Status CheckSameBackup(const Destination& destination, const std::vector<Topic>& topics,
                             const std::string& state) {
  if (destination.ChangeSinceOpening(topics, state) != SourceChange::kChanged) {
    return absl::OkStatus();
  }
  return client::ErrorWithHint(
      "the backup's records or offsets have changed since an interrupted restore opened these "
      "topics: " +
          destination.ListOpen(topics),
      "If no producer has written to the open topics, delete them, and run the command again. "
      "Otherwise restore the closed topics with --topic; the open ones then lack the newer "
      "records.");
}

void WarnIfNotUploaded(const Topic& topic, const Destination& destination, Meter& meter) {
  if (!destination.HasUploadsDisabled(topic)) return;
  meter.Warn(
      fmt::format("topic {} has remote.log.copy.disable=true, so all of its records stay on the "
                  "brokers' disks and none are uploaded",
                  topic.name));
}

}  // namespace

absl::StatusOr<RestoreSource> OpenBackup(const Location& location) {
  ASSIGN_OR_RETURN(Manifest read, ReadManifest(location));
  return RestoreSource{location.name, std::move(read),
                       [location](const Manifest& manifest, ChunkFilter is_wanted, ChunkSink sink) {
                         return ReadChunks(location, manifest, {is_wanted}, sink);
                       }};
}

absl::StatusOr<std::vector<Topic>> Restore(const RestoreSource& source,
                                           const RestoreOptions& options, Destination& destination,
                                           Meter& meter) {
  const Manifest& manifest = source.manifest;
  ASSIGN_OR_RETURN(const Selected selected, SelectTopics(source, options, meter));
  if (const auto until_ms = destination.options().until_ms;
      until_ms && !options.allows_incomplete) {
    for (const auto& index : selected.indexes) {
      RETURN_IF_ERROR(CheckReachesBack(manifest, manifest.topics[index.first], *until_ms));
    }
  }
  const std::vector<Topic>& topics = selected.topics;
  for (const Topic& topic : topics) {
    if (!destination.options().until_ms || !TombstoneRetentionMs(topic)) continue;
    meter.Warn(
        fmt::format("topic {} is compacted, so a key may be missing, outdated or not deleted if "
                    "its record at the time of --until was removed before a run saved it",
                    topic.name));
  }
  RETURN_IF_ERROR(destination.Inspect(topics));
  const std::string state = StateChecksum(topics);
  if (destination.IsBeingOpened(topics)) {
    RETURN_IF_ERROR(CheckSameBackup(destination, topics, state));
    RETURN_IF_ERROR(destination.Open(topics, state));
    return topics;
  }
  ASSIGN_OR_RETURN(Positions positions, destination.Prepare(topics));
  for (const Topic& topic : topics) WarnIfNotUploaded(topic, destination, meter);
  meter.Expect(topics, positions);
  std::set<std::pair<size_t, int32_t>> past_until;
  const auto is_wanted = [&](const Chunk& chunk) {
    const auto index = selected.indexes.find(chunk.topic);
    return index != selected.indexes.end() &&
           !past_until.contains({index->second, chunk.partition}) &&
           chunk.to > positions[index->second][static_cast<size_t>(chunk.partition)].offset;
  };
  RETURN_IF_ERROR(destination.Write(topics, [&](ChunkSink write) {
    return source.read(manifest, is_wanted, [&](Chunk& chunk) -> absl::Status {
      chunk.topic = selected.indexes.at(chunk.topic);
      Position& position = positions[chunk.topic][static_cast<size_t>(chunk.partition)];
      ASSIGN_OR_RETURN(const bool is_last,
                       CutChunk(chunk, position.offset, destination.options().until_ms));
      if (is_last) past_until.insert({chunk.topic, chunk.partition});
      position.offset = chunk.to;
      meter.Add(chunk);
      return write(chunk);
    });
  }));
  RETURN_IF_ERROR(destination.CommitGroups(topics, positions));
  RETURN_IF_ERROR(destination.Open(topics, state));
  return topics;
}

absl::StatusOr<RestoredSecurity> ReadRestoredSecurity(const RestoreSource& source,
                                                      const RestoreOptions& options, Meter& meter) {
  const Manifest& manifest = source.manifest;
  AclScope scope{.is_selective = options.is_selective};
  if (!manifest.topics.empty()) {
    ASSIGN_OR_RETURN(const Selected selected, SelectTopics(source, options, meter));
    for (const auto& [in_manifest, in_selection] : selected.indexes) {
      const Topic& topic = selected.topics[in_selection];
      scope.topics.emplace(SourceNameOf(manifest.topics[in_manifest].name), topic.name);
      scope.removed_denials[topic.name] = topic.removed_denials;
    }
    scope.groups = GroupsOf(selected.topics);
  }
  return RestoredSecurity{PlanAcls(manifest.acls, scope), manifest.users};
}

}  // namespace garam::backup
