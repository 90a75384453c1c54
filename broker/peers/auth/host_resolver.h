// Resolves the host names of other nodes. Each lookup has a detached thread, so a lookup that hangs
// delays neither other names nor a shutdown. Callers share the lookups of a name.
//
// Threads:   `loop`.
// Ownership: call Stop before `loop` stops, and destroy this object afterwards.
// Errors:    kUnavailable.
#pragma once

#include <boost/asio/ip/address.hpp>
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "broker/asio/asio_executor.h"
#include "common/clock.h"
#include "common/mutex.h"

namespace garam {

class HostResolver {
 public:
  // If ok, it has at least one address.
  using Result = absl::StatusOr<std::vector<boost::asio::ip::address>>;
  using DoneFn = absl::AnyInvocable<void(const Result&) &&>;

  explicit HostResolver(ShardLoop& loop) : loop_(loop) {}

  // `done` runs at once for an IP address. A lookup has no deadline.
  void Resolve(const std::string& host, DoneFn done);
  // Drops the completions without calling them.
  void Stop();

 private:
  struct Name {
    std::vector<DoneFn> waiting{};
    size_t lookups = 0;
    MonoTime last_begun{};
  };
  // Shared with the threads, which must not use the resolver once it has stopped.
  struct Gate {
    Mutex mutex;
    bool stopped ABSL_GUARDED_BY(mutex) = false;
  };

  void OnResolved(const std::string& host, const Result& result);

  ShardLoop& loop_;
  const std::shared_ptr<Gate> gate_ = std::make_shared<Gate>();
  std::map<std::string, Name> names_;
};

}  // namespace garam
