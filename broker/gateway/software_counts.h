// Counts connections by the client software that they name in ApiVersions (KIP-511).
//
// Threads: any.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "common/mutex.h"

namespace garam {

class SoftwareCounts {
 public:
  // Clients choose the names, also before their login.
  static constexpr size_t kKindsMax = 128;  // For each listener.
  static constexpr size_t kTextBytesMax = 64;

  using Kind = std::pair<std::string, std::string>;  // The name and the version.
  using Totals = std::map<Kind, int64_t>;

  // The connection counts while it holds the result, which it must not copy. Null if the listener
  // has kKindsMax other kinds.
  std::shared_ptr<void> Add(const std::string& listener, std::string_view name,
                            std::string_view version);
  void AddTo(Totals& totals, const std::string& listener);

 private:
  Mutex mutex_;
  std::map<std::string, std::map<Kind, std::weak_ptr<void>>> listeners_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace garam
