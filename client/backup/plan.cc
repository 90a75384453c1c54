#include "client/backup/plan.h"

#include <fmt/format.h>

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "client/core/hint.h"
#include "common/crc32c.h"
#include "common/records/restore.h"
#include "common/text/numbers.h"

namespace garam::backup {
namespace {

// With other defaults for these keys, a restored topic would lose or reject records.
constexpr const char* kInheritedKeys[] = {
    "cleanup.policy",        "delete.retention.ms", "max.message.bytes", "message.timestamp.type",
    "min.compaction.lag.ms", "retention.bytes",     "retention.ms"};

std::map<std::string, size_t> IndexesByName(const std::vector<Topic>& topics) {
  std::map<std::string, size_t> indexes;
  for (size_t i = 0; i < topics.size(); ++i) indexes[topics[i].name] = i;
  return indexes;
}

bool HasValue(const Configs& configs, const std::string& key, const std::string& value) {
  const auto found = configs.find(key);
  return found != configs.end() && found->second == value;
}

absl::Status SourceIsActive(const std::string& message, std::string_view advice) {
  return client::ErrorWithHint(
      message, fmt::format("{} and cut over again. With --force, later changes are lost.", advice));
}

// A group that has a valid offset below `offset`.
std::optional<std::string> GroupBelow(const Partition& partition, int64_t offset) {
  for (const auto& [id, position] : GroupPositionsOf(partition)) {
    if (position >= partition.start_offset && position < offset) return id;
  }
  return std::nullopt;
}

}  // namespace

std::set<std::string> GroupsOf(const std::vector<Topic>& topics) {
  std::set<std::string> groups;
  for (const Topic& topic : topics) {
    for (const auto& [id, configs] : topic.share_groups) groups.insert(id);
    for (const Partition& partition : topic.partitions) {
      for (const auto& [id, offset] : partition.groups) groups.insert(id);
    }
  }
  return groups;
}

std::map<std::string, int64_t> GroupPositionsOf(const Partition& partition) {
  std::map<std::string, int64_t> positions = partition.share_starts;
  for (const auto& [id, committed] : partition.groups) positions[id] = committed.offset;
  return positions;
}

void RemoveGroups(std::vector<Topic>& topics) {
  for (Topic& topic : topics) {
    topic.share_groups.clear();
    for (Partition& partition : topic.partitions) {
      partition.groups.clear();
      partition.share_starts.clear();
    }
  }
}

std::string RestoreIdIn(const Configs& configs) {
  const auto found = configs.find(kRestoreIdConfig);
  return found == configs.end() ? "" : found->second;
}

void KeepPortableConfigs(const Configs& own, const Configs& defaults, Topic& topic) {
  topic.configs = own;
  // The throttles name brokers of the source.
  std::erase_if(topic.configs, [](const auto& entry) {
    return entry.first == kRestoreIdConfig || entry.first.ends_with(".throttled.replicas");
  });
  topic.inherited.clear();
  for (const char* key : kInheritedKeys) {
    if (const auto found = defaults.find(key); found != defaults.end()) {
      topic.inherited.insert(*found);
    }
  }
  if (!HasTrueConfig(topic, kTieringConfig)) return;
  // Without these, all restored records would stay on the brokers' disks.
  for (const auto& entry : defaults) {
    if (entry.first.starts_with("local.retention.") && entry.second != "-2")
      topic.inherited.insert(entry);
  }
}

std::optional<int64_t> TombstoneRetentionMs(const Topic& topic) {
  Configs configs = topic.configs;
  configs.insert(topic.inherited.begin(), topic.inherited.end());
  int64_t retention_ms = 0;
  const bool compacts = configs["cleanup.policy"].contains("compact") &&
                        ParseNumber(configs["delete.retention.ms"], retention_ms);
  return compacts ? std::optional(retention_ms) : std::nullopt;
}

bool DependsOnTiering(const std::string& key) {
  return key != kTieringConfig && (key.starts_with("local.") || key.starts_with("remote."));
}

bool HasTrueConfig(const Topic& topic, const std::string& key) {
  return HasValue(topic.configs, key, "true");
}

Positions SavedPositions(const Manifest& manifest, const std::vector<Topic>& topics) {
  const std::map<std::string, size_t> saved = IndexesByName(manifest.topics);
  Positions positions = BeginningsOf(topics);
  for (size_t t = 0; t < topics.size(); ++t) {
    const auto found = saved.find(topics[t].name);
    if (found == saved.end() || manifest.topics[found->second].id != topics[t].id) continue;
    const std::vector<Partition>& partitions = manifest.topics[found->second].partitions;
    for (size_t i = 0; i < std::min(partitions.size(), positions[t].size()); ++i) {
      positions[t][i] = partitions[i].end;
    }
  }
  return positions;
}

std::set<size_t> FindTopicsWithEarlierStart(const Manifest& manifest,
                                            const std::vector<Topic>& topics,
                                            const Positions& saved) {
  const std::map<std::string, size_t> indexes = IndexesByName(manifest.topics);
  std::set<size_t> found;
  for (size_t t = 0; t < topics.size(); ++t) {
    for (size_t i = 0; i < saved[t].size(); ++i) {
      if (saved[t][i].offset <= std::max<int64_t>(topics[t].partitions[i].start_offset, 0))
        continue;
      const Partition& entry = manifest.topics[indexes.at(topics[t].name)].partitions[i];
      // Older backups lack the flag.
      if (entry.is_end_deleted || entry.start_offset == entry.end.offset) found.insert(t);
    }
  }
  return found;
}

Merged MergeTopics(const std::vector<Topic>& topics, const std::set<size_t>& restarted,
                   Manifest& manifest, std::string_view reason) {
  const std::map<std::string, size_t> saved = IndexesByName(manifest.topics);
  Merged merged;
  for (size_t t = 0; t < topics.size(); ++t) {
    const Topic& topic = topics[t];
    size_t index = manifest.topics.size();
    int32_t generation = 0;
    if (const auto found = saved.find(topic.name); found != saved.end()) {
      Topic& earlier = manifest.topics[found->second];
      const bool is_recreated = earlier.id != topic.id;
      if (is_recreated || restarted.contains(t)) {
        int number = 1;
        while (saved.contains(fmt::format("{}@{}", topic.name, number))) ++number;
        earlier.name = fmt::format("{}@{}", topic.name, number);
        generation = is_recreated ? 0 : earlier.generation + 1;
        merged.warnings.push_back(fmt::format(
            "topic {} {}; it is saved from its beginning, and its earlier backup is kept as {}",
            topic.name, is_recreated ? "was deleted and created again" : reason, earlier.name));
      } else {
        index = found->second;
      }
    }
    if (index == manifest.topics.size()) {
      manifest.topics.push_back({topic.name, topic.id, generation});
    }
    Topic& entry = manifest.topics[index];
    entry.replicas = topic.replicas;
    entry.configs = topic.configs;
    entry.inherited = topic.inherited;
    entry.partitions.resize(std::max(entry.partitions.size(), topic.partitions.size()));
    merged.indexes.push_back(index);
  }
  return merged;
}

bool IsReplaced(const std::string& name) { return name.contains('@'); }

std::string SourceNameOf(const std::string& name) { return name.substr(0, name.find('@')); }

std::string RestoreIdOf(const Topic& topic, std::optional<int64_t> until_ms) {
  std::string id = topic.id.ToString();
  if (topic.generation > 0) id += fmt::format(",generation={}", topic.generation);
  if (topic.missing_checksum != 0)
    id += fmt::format("{}{:08x}", kMissingPart, topic.missing_checksum);
  if (until_ms) id += fmt::format(",until={}", *until_ms);
  return id;
}

std::map<std::string, std::optional<std::string>> PlanConfigChanges(const Topic& topic,
                                                                    const Configs& overrides,
                                                                    const Configs& own,
                                                                    const Configs& defaults) {
  Configs wanted = overrides;
  wanted.insert(topic.configs.begin(), topic.configs.end());
  Configs inherited = topic.inherited;
  // A tiered topic is not compacted, whatever the brokers' default is.
  if (HasTrueConfig(topic, kTieringConfig)) inherited["cleanup.policy"] = "delete";
  for (const auto& [key, value] : inherited) {
    if (!HasValue(defaults, key, value)) wanted.emplace(key, value);
  }
  // Such a key would have no effect, and would end the destination's rollback.
  if (const auto tiering = overrides.find(kTieringConfig);
      tiering != overrides.end() &&
      absl::EqualsIgnoreCase(absl::StripAsciiWhitespace(tiering->second), "false")) {
    std::erase_if(wanted, [&](const auto& entry) {
      return DependsOnTiering(entry.first) && !overrides.contains(entry.first);
    });
  }
  std::map<std::string, std::optional<std::string>> changes;
  for (const auto& [key, value] : wanted) {
    if (!HasValue(own, key, value)) changes[key] = value;
  }
  for (const auto& [key, value] : own) {
    if (!wanted.contains(key)) changes[key] = std::nullopt;
  }
  changes.erase(kRestoreIdConfig);
  return changes;
}

absl::Status RenameTopics(const std::map<std::string, std::string>& renames,
                          std::vector<Topic>& topics) {
  const std::map<std::string, size_t> indexes = IndexesByName(topics);
  for (const auto& [from, to] : renames) {
    const auto found = indexes.find(from);
    if (found == indexes.end()) {
      return client::ErrorWithHint(
          fmt::format("cannot rename {}: it is not among the topics to restore", from),
          "`garam backup --verify DIR` lists the topics of a backup.");
    }
    topics[found->second].name = to;
  }
  std::set<std::string> names;
  for (const Topic& topic : topics) {
    if (IsReplaced(topic.name)) {
      return client::ErrorWithHint(fmt::format("{} is not a valid topic name", topic.name),
                                   fmt::format("Add --rename {}=NAME.", topic.name));
    }
    if (!names.insert(topic.name).second) {
      return client::ErrorWithHint(fmt::format("two topics would be restored as {}", topic.name),
                                   "Give each topic its own name with --rename.");
    }
  }
  return absl::OkStatus();
}

absl::Status CheckUnchanged(const std::vector<Topic>& copied, const std::vector<Topic>& now) {
  const auto is_same_topic = [](const Topic& a, const Topic& b) {
    return a.id == b.id && a.partitions.size() == b.partitions.size();
  };
  if (!std::ranges::equal(copied, now, is_same_topic)) {
    return SourceIsActive("the source's topics have changed", "Wait until they stay the same,");
  }
  for (size_t t = 0; t < copied.size(); ++t) {
    for (size_t i = 0; i < copied[t].partitions.size(); ++i) {
      const Partition& before = copied[t].partitions[i];
      const Partition& after = now[t].partitions[i];
      if (before.end.offset != after.end.offset) {
        return SourceIsActive(
            fmt::format("{}-{} has new records or an open transaction", now[t].name, i),
            "Stop the producers");
      }
      if (before.groups != after.groups || before.share_starts != after.share_starts) {
        return SourceIsActive(
            fmt::format("a group still commits offsets for {}-{}", now[t].name, i),
            "Stop the consumers");
      }
    }
  }
  return absl::OkStatus();
}

std::string StateChecksum(const std::vector<Topic>& topics) {
  std::string state;
  const auto add = [&state](const std::string& name, int64_t offset) {
    state += fmt::format("{}={}\n", name, offset);
  };
  for (const Topic& topic : topics) {
    for (const Partition& partition : topic.partitions) {
      add(RestoreIdOf(topic, std::nullopt), partition.end.offset);
      for (const auto& [group, committed] : partition.groups) add(group, committed.offset);
      for (const auto& [group, start] : partition.share_starts) add(group, start);
    }
  }
  return fmt::format("{:08x}", Crc32c(state));
}

absl::StatusOr<std::vector<std::string>> DescribeExpired(const std::vector<Topic>& topics,
                                                         const Positions& copy_starts) {
  std::vector<std::string> texts;
  for (size_t t = 0; t < topics.size(); ++t) {
    for (size_t i = 0; i < topics[t].partitions.size(); ++i) {
      const Partition& partition = topics[t].partitions[i];
      const int64_t start = copy_starts[t][i].offset;
      if (start <= partition.start_offset) continue;
      texts.push_back(fmt::format(
          "{}-{}: the destination has deleted offsets {} to {}, which the source still has",
          topics[t].name, i, partition.start_offset, start - 1));
      if (const std::optional<std::string> group = GroupBelow(partition, start)) {
        return client::ErrorWithHint(
            fmt::format("{} and group {} has not finished", texts.back(), *group),
            "Let the group read them or reset its offsets; or delete the copy, and migrate the "
            "topic with --config retention.ms=-1 --config retention.bytes=-1.");
      }
    }
  }
  return texts;
}

}  // namespace garam::backup
