// The certificate revocation lists in the file garam.ssl.crl.location.
//
// The file is reloaded separately from the stores, so an invalid key store delays no revocation.
//
// Threads: any. Open and Reload read the file, so do not call them on an event loop.
// Errors:  kInvalidConfig. After an error, the previous lists stay in force.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "common/mutex.h"

namespace garam::tls {

class RevocationLists;

struct RevocationExpiry {
  std::string issuer{};
  int64_t at_ms = 0;
};

class RevocationFile {
 public:
  static absl::StatusOr<std::shared_ptr<RevocationFile>> Open(std::string path);

  // Returns whether new lists are in force. Invalid content is reported once, not at every call.
  absl::StatusOr<bool> Reload();

  const std::string& path() const { return path_; }
  std::shared_ptr<const RevocationLists> lists() const;
  // Increases after lists() has changed. It takes no lock.
  uint64_t version() const { return version_; }
  // The first authority to be left without a valid list. Empty if no list expires.
  std::optional<RevocationExpiry> NextExpiry() const;

 private:
  explicit RevocationFile(std::string path) : path_(std::move(path)) {}

  const std::string path_;
  std::atomic<uint64_t> version_ = 0;

  Mutex load_mutex_;  // It is held while the file is read.
  absl::StatusOr<std::string> last_read_ ABSL_GUARDED_BY(load_mutex_);

  mutable Mutex lists_mutex_;
  std::shared_ptr<const RevocationLists> lists_ ABSL_GUARDED_BY(lists_mutex_);
};

}  // namespace garam::tls
