// A client of a Confluent-compatible schema registry, with the cache of its schemas. A process has
// one, and uses it through RecordCodec (record_codec.h). It only reads from the registry.
//
// Threads:   any. Requests run on the registry's own threads, so callers choose how long to wait.
// Ownership: the destructor waits for the requests in progress, which time out after 5 seconds.
// Errors:    those of lookup.h, and kUnavailable if the caller's allowance is used up.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "client/schemas/lookup.h"
#include "client/schemas/schema_cache.h"
#include "client/schemas/settings.h"
#include "client/schemas/transport.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "common/thread_pool.h"

namespace garam::schemas {

// The look-ups and the waiting time that one scan may use.
struct Allowance {
  bool is_unlimited = false;
  int lookups = 32;
  Duration wait = std::chrono::seconds(2);
  Duration waited{};  // The part of `wait` that has been used.
};

class Registry {
 public:
  static constexpr size_t kCacheBytesDefault = size_t{32} << 20;
  static constexpr size_t kPendingMax = 64;
  // After this time a schema is fetched again, because a registry that was emptied reuses its IDs.
  // The old schema serves until the registry has responded.
  static constexpr Duration kSchemaLifetime = std::chrono::minutes(5);
  // For this time an unknown ID, another error or an outage causes no further request.
  static constexpr Duration kErrorLifetime = std::chrono::seconds(10);

  // Checks the properties and reads the TLS stores, but does not connect. kInvalidConfig.
  static absl::StatusOr<std::shared_ptr<Registry>> Open(const Properties& properties);

  // `clock` outlives the registry.
  Registry(std::unique_ptr<Transport> transport, const Clock& clock,
           size_t cache_bytes_max = kCacheBytesDefault);
  ~Registry();

  // If the caller stops waiting, the look-up continues, and a later call finds its result.
  absl::StatusOr<Found> Find(const Query& query, Allowance& allowance);

 private:
  struct Pending {
    MonoTime start;
    std::optional<absl::StatusOr<Found>> result{};
  };

  // Joins the look-up for the same query, if there is one.
  absl::StatusOr<std::shared_ptr<Pending>> Start(const Query& query, Allowance& allowance)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Duration WaitFor(const Pending& pending) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status Outage() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Run(const Query& query);
  absl::StatusOr<Response> Request(const std::string& path, MonoTime deadline);
  void Remember(const std::string& path, const absl::StatusOr<Found>& result)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const std::unique_ptr<Transport> transport_;
  const Clock& clock_;
  std::atomic<bool> is_stopping_ = false;

  Mutex mutex_;
  std::condition_variable finished_;
  SchemaCache cache_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, std::shared_ptr<Pending>> pending_ ABSL_GUARDED_BY(mutex_);  // By path.
  int waiters_ ABSL_GUARDED_BY(mutex_) = 0;
  absl::Status unreachable_ ABSL_GUARDED_BY(mutex_);  // Set if the last request had no response.
  MonoTime retry_time_ ABSL_GUARDED_BY(mutex_);

  ThreadPool threads_;
};

}  // namespace garam::schemas
