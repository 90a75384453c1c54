// The interface to an object store: an S3 bucket, a directory, or a fake that fails.
//
// A key consists of ASCII letters, digits and `-_./`, and is relative to the store's prefix. Put is
// atomic, and its object is visible to the next Get and List.
//
// Threads: any. All calls except Cancel block, for a bounded time.
// Errors:  Errc::kStorage, with a message that names the cause and contains no secret. The code is
//          kNotFound only if the store has responded that this key does not exist, and otherwise
//          kUnavailable. A Put or Delete that has failed may still take effect later.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "common/bytes.h"
#include "common/status.h"

namespace garam::storage {

// The contents of an object that is to be stored. A store may read each piece several times.
class ObjectBody {
 public:
  virtual ~ObjectBody() = default;
  virtual int64_t size() const = 0;  // The total size of the pieces.
  virtual size_t piece_count() const = 0;
  // Blocks. Put returns its error unchanged.
  virtual absl::StatusOr<Bytes> Piece(size_t index) = 0;
};

class BytesBody final : public ObjectBody {
 public:
  explicit BytesBody(Bytes bytes) : bytes_(std::move(bytes)) {}
  int64_t size() const override { return static_cast<int64_t>(bytes_.size()); }
  size_t piece_count() const override { return 1; }
  absl::StatusOr<Bytes> Piece(size_t /*index*/) override { return bytes_; }

 private:
  const Bytes bytes_;
};

struct ObjectInfo {
  std::string key;
  int64_t size = 0;

  friend bool operator==(const ObjectInfo&, const ObjectInfo&) = default;
};

struct ObjectPage {
  std::vector<ObjectInfo> objects;  // In the byte order of their keys.
  bool has_more = false;            // Only if `objects` is not empty.
};

// Bytes per second, above 0. An absent rate is the one with which the store was opened.
struct TransferRates {
  std::optional<int64_t> put{};
  std::optional<int64_t> get{};
};

class ObjectStore {
 public:
  static constexpr size_t kPageKeysMax = 1000;

  virtual ~ObjectStore() = default;

  // The store's location for messages, such as `s3://bucket/prefix`.
  virtual std::string name() const = 0;
  // Stores or replaces an object.
  virtual absl::Status Put(const std::string& key, ObjectBody& body) = 0;
  // Returns exactly `size` bytes, which is above 0. It fails if the object ends earlier.
  virtual absl::StatusOr<Bytes> Get(const std::string& key, int64_t position, size_t size) = 0;
  // The same for a few bytes that must not wait for the limit on the download rate.
  virtual absl::StatusOr<Bytes> GetUnpaced(const std::string& key, int64_t position, size_t size) {
    return Get(key, position, size);
  }
  // Lists up to `keys_max` keys that begin with `prefix` and are greater than `after`.
  virtual absl::StatusOr<ObjectPage> List(const std::string& prefix, const std::string& after,
                                          size_t keys_max) = 0;
  // Succeeds also if the key does not exist.
  virtual absl::Status Delete(const std::string& key) = 0;
  // Changes the rate limits, also for the running calls.
  virtual void SetRates(const TransferRates& /*rates*/) {}
  // Makes the running calls and all later ones fail at once.
  virtual void Cancel() = 0;
};

inline absl::Status StoreError(std::string_view message) {
  return MakeError(Errc::kStorage, absl::StatusCode::kUnavailable, message);
}

inline absl::Status NoSuchObject(std::string_view message) {
  return MakeError(Errc::kStorage, absl::StatusCode::kNotFound, message);
}

}  // namespace garam::storage
