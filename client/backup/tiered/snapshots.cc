#include "client/backup/tiered/snapshots.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string_view>

#include "absl/strings/str_split.h"
#include "client/backup/location.h"
#include "client/core/hint.h"
#include "common/status.h"
#include "common/text/numbers.h"

namespace garam::backup {
namespace {

std::string SnapshotName(const SnapshotInfo& snapshot) {
  return fmt::format("{:012}-{}.jsonl", snapshot.sequence, snapshot.taken_ms);
}

// An empty object, which shows that the snapshot was still current at a later time.
std::string ConfirmationName(const SnapshotInfo& snapshot) {
  return fmt::format("{:012}-{}-{}.same", snapshot.sequence, snapshot.taken_ms,
                     snapshot.current_ms);
}

// Accepts both kinds of names.
std::optional<SnapshotInfo> ParseSnapshotName(const std::string& name) {
  constexpr int64_t kNumberMax = int64_t{1} << 47;
  const std::vector<std::string> words = absl::StrSplit(name.substr(0, name.find('.')), '-');
  SnapshotInfo info;
  const auto parse = [](const std::string& word, int64_t& number) {
    return ParseNumber(word, number) && number < kNumberMax;
  };
  const bool is_valid = words.size() >= 2 && parse(words[0], info.sequence) &&
                        parse(words[1], info.taken_ms) && parse(words.back(), info.current_ms) &&
                        (name == SnapshotName(info) || name == ConfirmationName(info));
  return is_valid ? std::optional(info) : std::nullopt;
}

}  // namespace

absl::StatusOr<SnapshotListing> Snapshots::List() const {
  ASSIGN_OR_RETURN(const auto objects, ListObjects(store_, prefix_));
  std::map<std::pair<int64_t, int64_t>, SnapshotInfo> found;
  std::vector<SnapshotInfo> confirmations;
  for (const storage::ObjectInfo& object : objects) {
    const std::string name = object.key.substr(prefix_.size());
    std::optional<SnapshotInfo> info = ParseSnapshotName(name);
    if (!info) continue;
    info->bytes = object.size;
    if (name == SnapshotName(*info)) {
      found[{info->sequence, info->taken_ms}] = *info;
    } else {
      confirmations.push_back(*info);
    }
  }
  SnapshotListing listing;
  std::ranges::sort(confirmations, std::greater(), &SnapshotInfo::current_ms);
  for (const SnapshotInfo& each : confirmations) {
    const auto snapshot = found.find({each.sequence, each.taken_ms});
    if (snapshot != found.end() && each.current_ms > snapshot->second.current_ms) {
      snapshot->second.current_ms = each.current_ms;
    } else {
      listing.outdated.push_back(prefix_ + ConfirmationName(each));
    }
  }
  for (const auto& [order, snapshot] : found) {
    if (listing.snapshots.size() + kKept < found.size()) {
      listing.outdated.push_back(prefix_ + SnapshotName(snapshot));
    }
    listing.snapshots.push_back(snapshot);
  }
  return listing;
}

absl::StatusOr<Manifest> Snapshots::Read(const SnapshotInfo& snapshot) const {
  const std::string key = prefix_ + SnapshotName(snapshot);
  ASSIGN_OR_RETURN(const Bytes bytes, ReadObject(store_, key, snapshot.bytes));
  absl::StatusOr<Manifest> manifest = DecodeManifest(bytes.view());
  if (manifest.ok()) return manifest;
  const std::string problem(manifest.status().message());
  if (absl::IsUnimplemented(manifest.status())) {
    return client::ErrorWithHint(fmt::format("cannot read {}/{}: {}", store_.name(), key, problem),
                                 "Use a newer release of garam.");
  }
  return absl::DataLossError(
      fmt::format("the snapshot {}/{} is damaged: {}", store_.name(), key, problem));
}

absl::Status Snapshots::Add(const SnapshotListing& listing, const Manifest& manifest,
                            int64_t time_ms) const {
  std::string bytes = EncodeManifest(manifest);
  SnapshotInfo newest = listing.snapshots.empty() ? SnapshotInfo() : listing.snapshots.back();
  // A confirmation with an earlier time would have no effect.
  if (newest.bytes == std::ssize(bytes) && time_ms > newest.current_ms) {
    // A damaged or unreadable object is superseded.
    const auto stored = ReadObject(store_, prefix_ + SnapshotName(newest), newest.bytes);
    if (stored.ok() && stored->view() == bytes) {
      newest.current_ms = time_ms;
      return WriteObject(store_, prefix_ + ConfirmationName(newest), "");
    }
  }
  return WriteObject(store_, prefix_ + SnapshotName({newest.sequence + 1, time_ms}),
                     std::move(bytes));
}

absl::Status Snapshots::DeleteOutdated(const SnapshotListing& listing) const {
  for (const std::string& key : listing.outdated) RETURN_IF_ERROR(store_.Delete(key));
  return absl::OkStatus();
}

}  // namespace garam::backup
