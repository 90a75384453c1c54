// The tokens with which controllers authenticate on the secured port of a broker
// (docs/design/security.md#controllers-with-fewer-protections).
//
// Threads: any.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/mutex.h"

namespace garam {

class PeerTokens {
 public:
  // Each start of a broker brings a new token.
  static constexpr size_t kReceivedMax = 4096;

  PeerTokens();

  // This process's random token, and the salt by which the other nodes look it up.
  const std::string& own() const { return own_.token; }
  const std::string& salt() const { return own_.salt; }

  // Replaces the token that was received longest ago if there are too many.
  void Add(const std::string& token);
  // Empty if the process with this salt has sent no token.
  std::string Find(std::string_view salt) const;

  // Records a connection to a controller whose release has no tokens.
  void AddOldController(std::weak_ptr<const void> connection);
  // Whether such a connection is open.
  bool HasOldController() const;

 private:
  struct Entry {
    explicit Entry(std::string value);

    std::string token;
    std::string salt;
  };

  const Entry own_;
  mutable Mutex mutex_;
  std::deque<Entry> received_ ABSL_GUARDED_BY(mutex_);
  std::vector<std::weak_ptr<const void>> old_controllers_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace garam
