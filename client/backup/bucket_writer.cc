#include "client/backup/bucket_writer.h"

#include <fmt/format.h>

#include <algorithm>

#include "client/backup/backup_reader.h"
#include "client/core/hint.h"
#include "common/status.h"

namespace garam::backup {
namespace {

// These bytes include the first line.
constexpr int64_t kManifestHeadBytes = 128;

// Empty if there is no manifest.
absl::StatusOr<std::string> ReadManifestHead(storage::ObjectStore& store) {
  ASSIGN_OR_RETURN(const std::optional<int64_t> size, SizeOfObject(store, kManifestName));
  ASSIGN_OR_RETURN(const Bytes head, ReadObject(store, kManifestName,
                                                std::min(size.value_or(0), kManifestHeadBytes)));
  return std::string(head.view());
}

}  // namespace

absl::StatusOr<std::unique_ptr<BackupWriter>> BucketWriter::Open(const Location& location,
                                                                 const std::string& cluster_id,
                                                                 int64_t file_bytes) {
  // If another writer commits between the two reads, this one's first commit fails.
  ASSIGN_OR_RETURN(const std::string head, ReadManifestHead(*location.store));
  Manifest manifest{cluster_id};
  if (head.empty()) {
    const absl::StatusOr<storage::ObjectPage> page = location.store->List("", "", 1);
    if (!page.ok()) return WithStoreHint(page.status());
    if (!page->objects.empty()) return NotABackup(location, page->objects.front().key);
  } else {
    ASSIGN_OR_RETURN(manifest, ReadManifest(location));
    RETURN_IF_ERROR(CheckContinues(location, manifest, cluster_id));
  }
  std::unique_ptr<BucketWriter> writer(new BucketWriter(location, std::move(manifest), file_bytes));
  writer->manifest_head_ = head;
  if (head.empty()) RETURN_IF_ERROR(writer->Commit());
  return std::unique_ptr<BackupWriter>(std::move(writer));
}

absl::Status BucketWriter::Write(std::string_view header, std::string_view batches) {
  if (file_.empty()) manifest().files.emplace_back();
  file_.append(header).append(batches);
  return absl::OkStatus();
}

absl::Status BucketWriter::CheckNoOtherWriter() {
  ASSIGN_OR_RETURN(const std::string head, ReadManifestHead(*location_.store));
  if (head == manifest_head_) return absl::OkStatus();
  return client::ErrorWithHint(fmt::format("another backup is writing to {}", location_.name),
                               "Wait until it has finished.");
}

absl::Status BucketWriter::Commit() {
  storage::ObjectStore& store = *location_.store;
  if (!file_.empty()) {
    RETURN_IF_ERROR(WriteObject(store, DataObjectName(manifest(), manifest().files.size() - 1),
                                std::exchange(file_, {})));
  }
  std::string bytes = EncodeManifest(manifest());
  RETURN_IF_ERROR(CheckNoOtherWriter());
  manifest_head_ = bytes.substr(0, kManifestHeadBytes);
  return WriteObject(store, kManifestName, std::move(bytes));
}

}  // namespace garam::backup
