#include "broker/cluster/metadata/security_mark.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "common/endian.h"
#include "common/status.h"

namespace garam {
namespace {

constexpr char kSecurityMarkKey[] = "image.security";  // Beside the snapshot's row, "image".
constexpr char kSecurityMarkFormat = 1;                // One byte, the term, the index.
constexpr size_t kMarkTermAt = 1;
constexpr size_t kMarkIndexAt = kMarkTermAt + sizeof(uint32_t);
constexpr size_t kSecurityMarkBytes = kMarkIndexAt + sizeof(uint64_t);

}  // namespace

absl::Status SaveSecurityMark(storage::KvStore& kv, const SecurityMark& mark) {
  std::string row(kSecurityMarkBytes, kSecurityMarkFormat);
  StoreBigEndian(row.data() + kMarkTermAt, static_cast<uint32_t>(mark.term.value()));
  StoreBigEndian(row.data() + kMarkIndexAt, static_cast<uint64_t>(mark.index.value()));
  storage::KvBatch batch;
  batch.Put(storage::KvFamily::kPartition, kSecurityMarkKey, std::move(row));
  return kv.Write(batch, /*sync=*/true);
}

absl::StatusOr<SecurityMark> LoadSecurityMark(storage::KvStore& kv) {
  ASSIGN_OR_RETURN(const std::optional<std::string> row,
                   kv.Get(storage::KvFamily::kPartition, kSecurityMarkKey));
  if (!row) return SecurityMark();
  if (row->size() != kSecurityMarkBytes || row->front() != kSecurityMarkFormat) {
    return MakeError(Errc::kUnsupportedVersion,
                     "the record of the last ACL change has a format that this version does not "
                     "support: start a newer garamd");
  }
  return SecurityMark{
      Term(static_cast<int32_t>(LoadBigEndian<uint32_t>(row->data() + kMarkTermAt))),
      LogIndex(static_cast<int64_t>(LoadBigEndian<uint64_t>(row->data() + kMarkIndexAt)))};
}

}  // namespace garam
