#include "client/backup/location.h"

#include <fmt/format.h>

#include "client/core/hint.h"

namespace garam::backup {

absl::Status WithStoreHint(const absl::Status& status) {
  if (status.ok()) return status;
  return client::WithHint(status,
                          "Check the store's name, and for S3 the variables AWS_ENDPOINT_URL, "
                          "AWS_REGION, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. After an "
                          "outage, run the command again; it continues where it stopped.");
}

absl::StatusOr<std::vector<storage::ObjectInfo>> ListObjects(storage::ObjectStore& store,
                                                             const std::string& prefix) {
  std::vector<storage::ObjectInfo> objects;
  while (true) {
    const absl::StatusOr<storage::ObjectPage> page = store.List(
        prefix, objects.empty() ? "" : objects.back().key, storage::ObjectStore::kPageKeysMax);
    if (!page.ok()) return WithStoreHint(page.status());
    objects.insert(objects.end(), page->objects.begin(), page->objects.end());
    if (!page->has_more) return objects;
  }
}

absl::StatusOr<std::optional<int64_t>> SizeOfObject(storage::ObjectStore& store,
                                                    const std::string& key) {
  const absl::StatusOr<storage::ObjectPage> page = store.List(key, "", 1);
  if (!page.ok()) return WithStoreHint(page.status());
  const bool exists = !page->objects.empty() && page->objects.front().key == key;
  return exists ? std::optional(page->objects.front().size) : std::nullopt;
}

absl::StatusOr<Bytes> ReadObject(storage::ObjectStore& store, const std::string& key,
                                 int64_t size) {
  constexpr int64_t kObjectBytesMax = int64_t{1} << 30;
  if (size == 0) return Bytes();
  if (size > kObjectBytesMax) {
    return client::ErrorWithHint(
        fmt::format("cannot read {}/{}: the object is too large ({} bytes)", store.name(), key,
                    size),
        "Name a location that Garam has written.");
  }
  absl::StatusOr<Bytes> bytes = store.Get(key, 0, static_cast<size_t>(size));
  if (!bytes.ok()) return WithStoreHint(bytes.status());
  return bytes;
}

absl::Status WriteObject(storage::ObjectStore& store, const std::string& key, std::string bytes) {
  storage::BytesBody body(Bytes::Take(std::move(bytes)));
  return WithStoreHint(store.Put(key, body));
}

}  // namespace garam::backup
