#include "client/backup/tiered/store_listing.h"

#include <algorithm>
#include <string_view>

#include "absl/strings/str_split.h"
#include "client/backup/location.h"
#include "client/backup/tiered/snapshots.h"
#include "common/records/restore.h"
#include "common/status.h"

namespace garam::backup {
namespace {

bool IsStoreId(std::string_view name) {
  constexpr size_t kDigits = 16;
  return name.size() == kDigits && name.find_first_not_of("0123456789abcdef") == name.npos;
}

void AddListedObject(const std::string& key, int64_t size, std::map<Uuid, ListedTopic>& topics) {
  constexpr int32_t kPartitionsMax = 1'000'000;
  const std::vector<std::string> parts = absl::StrSplit(key, '/');
  if (parts.size() != 3) return;
  const std::optional<Uuid> id = Uuid::Parse(parts[0]);
  const auto directory = storage::ParseDirectoryName(parts[1]);
  if (!id || id->ToString() != parts[0] || !directory || directory->partition >= kPartitionsMax)
    return;
  const auto marker = storage::ParseMarkerName(parts[2]);
  const auto segment = storage::ParseSegmentName(parts[2]);
  if (marker && marker->start.value() < kRestoredOffsetMax) {
    ListedPartition& partition = topics[*id][*directory];
    if (marker < partition.marker) return;
    partition.marker = marker;
    partition.marker_bytes = size;
  } else if (segment && segment->end.value() < kRestoredOffsetMax) {
    ListedPartition& partition = topics[*id][*directory];
    partition.segments.push_back(*segment);
    if (size != segment->object_bytes()) partition.wrong_sizes[*segment] = size;
  }
}

}  // namespace

absl::StatusOr<std::vector<std::string>> FindStoredClusters(storage::ObjectStore& store) {
  constexpr size_t kKeysPerRequest = 20;
  std::vector<std::string> prefixes;
  // Store IDs sort between these keys. Each request skips the rest of the last directory.
  for (std::string after = "0"; after < "g";) {
    const absl::StatusOr<storage::ObjectPage> page = store.List("", after, kKeysPerRequest);
    if (!page.ok()) return WithStoreHint(page.status());
    for (const storage::ObjectInfo& object : page->objects) {
      const std::string top = object.key.substr(0, object.key.find('/') + 1);
      after = top.empty() ? object.key : std::max(object.key, top + "~");
      const bool is_cluster = !top.empty() && IsStoreId(top.substr(0, top.size() - 1));
      if (is_cluster && (prefixes.empty() || prefixes.back() != top)) prefixes.push_back(top);
    }
    if (!page->has_more) break;
  }
  if (!prefixes.empty()) return prefixes;
  std::string name = store.name();
  while (name.ends_with('/')) name.pop_back();
  ASSIGN_OR_RETURN(const SnapshotListing own, Snapshots(store, "").List());
  if (!own.snapshots.empty() || IsStoreId(name.substr(name.rfind('/') + 1)))
    prefixes.emplace_back();
  return prefixes;
}

absl::StatusOr<std::map<Uuid, ListedTopic>> ListStoredTopics(storage::ObjectStore& store,
                                                             const std::string& cluster_prefix) {
  std::map<Uuid, ListedTopic> topics;
  for (std::string after;;) {
    const absl::StatusOr<storage::ObjectPage> page =
        store.List(cluster_prefix, after, storage::ObjectStore::kPageKeysMax);
    if (!page.ok()) return WithStoreHint(page.status());
    for (const storage::ObjectInfo& object : page->objects) {
      AddListedObject(object.key.substr(cluster_prefix.size()), object.size, topics);
    }
    if (!page->has_more) return topics;
    after = page->objects.back().key;
  }
}

}  // namespace garam::backup
