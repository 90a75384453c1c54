// The decisions of backup, restore and migrate.
//
// Threads: any. Pure.
// Errors:  each has a hint (client/core/hint.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "client/backup/manifest.h"
#include "client/backup/topic.h"

namespace garam::backup {

// The ids of the groups that have offsets in `topics`, and of the share groups that read them.
std::set<std::string> GroupsOf(const std::vector<Topic>& topics);
// The offsets of the groups and the start offsets of the share groups, by group ID.
std::map<std::string, int64_t> GroupPositionsOf(const Partition& partition);
void RemoveGroups(std::vector<Topic>& topics);

// The value of garam.restore.id, or empty.
std::string RestoreIdIn(const Configs& configs);

// Sets the topic's `configs` and `inherited` to the values that make sense in another cluster.
void KeepPortableConfigs(const Configs& own, const Configs& defaults, Topic& topic);

// For how long the source keeps the topic's tombstones, if it compacts the topic.
std::optional<int64_t> TombstoneRetentionMs(const Topic& topic);

inline constexpr char kTieringConfig[] = "remote.storage.enable";
// Whether the topic's own configuration has `key` with the value true.
bool HasTrueConfig(const Topic& topic, const std::string& key);
// Whether the key has an effect only in a tiered topic.
bool DependsOnTiering(const std::string& key);

// ---- Backup

// Where the backup ends for each partition of `topics`. Offset 0 if it has no topic with that id.
Positions SavedPositions(const Manifest& manifest, const std::vector<Topic>& topics);

// The indexes of the topics with a log that was empty at its position in `saved`, and now starts
// before it. Such a log was truncated, even if compaction has removed the records that show it.
std::set<size_t> FindTopicsWithEarlierStart(const Manifest& manifest,
                                            const std::vector<Topic>& topics,
                                            const Positions& saved);

struct Merged {
  std::vector<size_t> indexes;  // The index in the manifest for each of the topics.
  std::vector<std::string> warnings;
};
// Adds the source's `topics` and their new partitions to the manifest. If a topic was created again
// or is one of the `restarted`, its earlier entry is kept as NAME@NUMBER, and a new entry begins.
Merged MergeTopics(const std::vector<Topic>& topics, const std::set<size_t>& restarted,
                   Manifest& manifest, std::string_view reason = "was truncated");

// Whether this is the name of an entry that MergeTopics has replaced. Topic names have no '@'.
bool IsReplaced(const std::string& name);
// The name that the topic of a manifest's entry had in the source.
std::string SourceNameOf(const std::string& name);

// ---- Restore and migrate

// The value of garam.restore.id. It identifies the records, so any run that copies the same records
// can continue the topic.
std::string RestoreIdOf(const Topic& topic, std::optional<int64_t> until_ms);
// The ID has this text if the store lacked some objects of the topic.
inline constexpr char kMissingPart[] = ",missing=";

// The changes that give a restored topic the source's configuration, with `overrides`. `own` and
// `defaults` are the restored topic's current values. A change without a value deletes the key.
std::map<std::string, std::optional<std::string>> PlanConfigChanges(const Topic& topic,
                                                                    const Configs& overrides,
                                                                    const Configs& own,
                                                                    const Configs& defaults);

// Gives `topics` their new names. Fails for a name that is not among them, for two topics with the
// same name, and for a replaced topic without a new name.
absl::Status RenameTopics(const std::map<std::string, std::string>& renames,
                          std::vector<Topic>& topics);

// Fails unless the source's topics, log ends and group offsets are still as they were `copied`.
absl::Status CheckUnchanged(const std::vector<Topic>& copied, const std::vector<Topic>& now);

// A checksum of what CheckUnchanged compares.
std::string StateChecksum(const std::vector<Topic>& topics);

// Describes the partitions whose copies begin later than the source's logs. Fails if a group has
// yet to read the missing offsets.
absl::StatusOr<std::vector<std::string>> DescribeExpired(const std::vector<Topic>& topics,
                                                         const Positions& copy_starts);

}  // namespace garam::backup
