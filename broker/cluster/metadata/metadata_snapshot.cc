#include "broker/cluster/metadata/metadata_snapshot.h"

#include <string>
#include <utility>

#include "common/endian.h"
#include "common/status.h"

namespace garam {
namespace {

constexpr char kKey[] = "image";     // Keys of the logs begin with m, t, o and a.
constexpr char kSnapshotFormat = 2;  // One byte, the term, the image.
constexpr size_t kSnapshotHeadBytes = 1 + sizeof(uint32_t);

}  // namespace

std::string EncodeMetadataSnapshot(const MetadataSnapshot& snapshot) {
  std::string row(kSnapshotHeadBytes, kSnapshotFormat);
  StoreBigEndian(row.data() + 1, static_cast<uint32_t>(snapshot.term.value()));
  return row + snapshot.image->EncodeSnapshot();
}

absl::StatusOr<MetadataSnapshot> DecodeMetadataSnapshot(std::string_view bytes) {
  if (bytes.size() < kSnapshotHeadBytes || bytes.front() != kSnapshotFormat) {
    return MakeError(Errc::kUnsupportedVersion,
                     "the metadata snapshot has a format that this version does not support: start "
                     "a newer garamd");
  }
  MetadataSnapshot snapshot;
  snapshot.term = Term(static_cast<int32_t>(LoadBigEndian<uint32_t>(bytes.data() + 1)));
  ASSIGN_OR_RETURN(snapshot.image, MetadataImage::DecodeSnapshot(bytes.substr(kSnapshotHeadBytes)));
  return snapshot;
}

absl::Status SaveMetadataSnapshot(storage::KvStore& kv, const MetadataSnapshot& snapshot,
                                  bool sync) {
  storage::KvBatch batch;
  batch.Put(storage::KvFamily::kPartition, kKey, EncodeMetadataSnapshot(snapshot));
  return kv.Write(batch, sync);
}

absl::StatusOr<MetadataSnapshot> LoadMetadataSnapshot(storage::KvStore& kv) {
  ASSIGN_OR_RETURN(std::optional<std::string> row, kv.Get(storage::KvFamily::kPartition, kKey));
  if (!row) return MetadataSnapshot{MetadataImage::Empty(), Term(0)};
  return DecodeMetadataSnapshot(*row);
}

LogIndex CommittedBy(const MetadataSnapshot& snapshot, const TermRows& terms, LogIndex last_index) {
  const LogIndex applied = snapshot.image->applied_index();
  const bool has_it = applied <= last_index && terms.TermAt(applied) == snapshot.term;
  return has_it ? applied : LogIndex(0);
}

}  // namespace garam
