// The operations of the directory store, whose objects are files below a root directory.
//
// Threads: any, but one at a time for an UnfinishedUpload. The calls and its destructor block for
//          as long as the file system does.
// Errors:  as those of BasicStore's subclasses.
#pragma once

#include <sys/types.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "common/clock.h"
#include "common/mutex.h"
#include "storage/stores/directory_files.h"

namespace garam::storage {

// A file that becomes an object when it is published, and is otherwise deleted.
class UnfinishedUpload {
 public:
  UnfinishedUpload(OpenedPath root, std::string path, OpenedPath file)
      : root_(std::move(root)), path_(std::move(path)), file_(std::move(file)) {}
  UnfinishedUpload(const UnfinishedUpload&) = delete;
  UnfinishedUpload& operator=(const UnfinishedUpload&) = delete;
  ~UnfinishedUpload();

  absl::Status Append(std::string_view bytes);
  absl::Status Publish(const std::string& key);

 private:
  const OpenedPath root_;
  const std::string path_;
  const OpenedPath file_;
  size_t unsynced_bytes_ = 0;
};

class StoreDirectory {
 public:
  explicit StoreDirectory(std::string root) : root_(std::move(root)) {}

  // The first success records the root's identity.
  absl::StatusOr<OpenedPath> OpenRoot();
  // `name` must be unique.
  absl::StatusOr<std::shared_ptr<UnfinishedUpload>> BeginUpload(const std::string& name);
  absl::StatusOr<Bytes> Read(const std::string& key, int64_t position, size_t size);
  absl::StatusOr<ObjectPage> ListKeys(const std::string& prefix, const std::string& after,
                                      size_t keys_max);
  absl::Status Remove(const std::string& key);

 private:
  absl::Status SweepUploadsIfDue(int root);

  const std::string root_;
  Mutex mutex_;
  std::optional<std::pair<dev_t, ino_t>> root_identity_ ABSL_GUARDED_BY(mutex_);
  MonoTime sweep_at_ ABSL_GUARDED_BY(mutex_) = MonoTime::min();
};

}  // namespace garam::storage
