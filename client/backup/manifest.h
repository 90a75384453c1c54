// The manifest of a backup, and its encoding (docs/design/backup.md#format).
//
// Threads: any. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "client/backup/topic.h"
#include "client/requests/users.h"
#include "security/acl.h"

namespace garam::backup {

inline constexpr char kManifestName[] = "manifest.jsonl";

struct DataFile {
  int64_t bytes = 0;  // A run that was interrupted can leave more bytes, which are ignored.
  uint32_t crc = 0;   // Covers the chunk headers. Each header has the CRC of its batches.

  friend bool operator==(const DataFile&, const DataFile&) = default;
};

struct Manifest {
  std::string cluster_id;
  std::vector<Topic> topics{};  // Chunks refer to them by index, so entries are only added.
  std::vector<DataFile> files{};
  std::vector<Acl> acls{};
  std::vector<client::User> users{};  // Kafka's protocol does not give their secrets.

  friend bool operator==(const Manifest&, const Manifest&) = default;
};

// The name of Manifest::files[index]. The manifest holds no file names, so it cannot refer to a
// file outside its directory.
std::string DataFileName(size_t index);
// Its key in an object store. The key has the checksum, so a concurrent run cannot replace the file
// with other chunks.
std::string DataObjectName(const Manifest& manifest, size_t index);

std::string EncodeManifest(const Manifest& manifest);
// Adds the first line, which has the format version and the checksum of `body`.
std::string SealManifest(std::string_view body);

// kDataLoss if the manifest is damaged; kUnimplemented if its format is newer.
absl::StatusOr<Manifest> DecodeManifest(std::string_view bytes);

}  // namespace garam::backup
