// Resolves the host names of brokers without delaying a measurement.
//
// Docker forwards the name of a killed container to the network's DNS server, which may take
// seconds to respond. So only the first lookup of a name blocks. Later ones return the last
// address, and refresh it in the background.
//
// Threads: any.
#pragma once

#include <netinet/in.h>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "common/mutex.h"

namespace garam::async {

class HostAddresses {
 public:
  // May block, and may still be running when this object is gone.
  using Lookup = std::function<std::optional<in_addr>(const std::string& host)>;

  explicit HostAddresses(Lookup lookup) : lookup_(std::move(lookup)) {}
  // Uses the system's resolver.
  static HostAddresses& OfProcess();

  std::optional<in_addr> Find(const std::string& host);

 private:
  struct Host {
    in_addr address{};
    bool is_refreshing = false;
  };
  struct Known {
    Mutex mutex;
    std::map<std::string, Host> hosts ABSL_GUARDED_BY(mutex);
  };

  std::optional<in_addr> FindAndRefresh(const std::string& host);

  const Lookup lookup_;
  const std::shared_ptr<Known> known_ = std::make_shared<Known>();
};

}  // namespace garam::async
