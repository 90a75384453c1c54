#include "client/schemas/registry.h"

#include <algorithm>
#include <utility>

#include "common/status.h"

namespace garam::schemas {
namespace {

constexpr size_t kLookupThreads = 2;
// No further reference of a schema is requested after this time.
constexpr Duration kLookupTimeout = std::chrono::seconds(30);

// Callers with a limited allowance wait until a look-up has this age.
constexpr Duration kLongWait = std::chrono::seconds(2);
// The same if the registry is known to be slow, or if kLongWaitersMax callers are waiting already.
// So a registry that hangs cannot occupy all of the console's threads.
constexpr Duration kShortWait = std::chrono::milliseconds(250);
constexpr int kLongWaitersMax = 2;

}  // namespace

absl::StatusOr<std::shared_ptr<Registry>> Registry::Open(const Properties& properties) {
  static const SystemClock kClock;
  ASSIGN_OR_RETURN(RegistrySettings settings, RegistrySettingsOf(properties));
  ASSIGN_OR_RETURN(std::unique_ptr<Transport> transport, NewHttpTransport(std::move(settings)));
  return std::make_shared<Registry>(std::move(transport), kClock);
}

Registry::Registry(std::unique_ptr<Transport> transport, const Clock& clock, size_t cache_bytes_max)
    : transport_(std::move(transport)),
      clock_(clock),
      cache_(cache_bytes_max),
      threads_("garam-schem", kLookupThreads) {}

Registry::~Registry() {
  is_stopping_ = true;
  threads_.Stop();
}

absl::StatusOr<Found> Registry::Find(const Query& query, Allowance& allowance) {
  MutexLock lock(mutex_);
  const SchemaCache::Entry* const cached = cache_.Find(query.path);
  if (cached != nullptr && clock_.Mono() < cached->expiry) return cached->result;
  const absl::StatusOr<std::shared_ptr<Pending>> started = Start(query, allowance);
  if (cached != nullptr && cached->result.ok()) return cached->result;
  RETURN_IF_ERROR(started.status());
  const Pending& pending = **started;
  const Duration wait = allowance.is_unlimited
                            ? kForever
                            : std::min(allowance.wait - allowance.waited, WaitFor(pending));
  if (wait > Duration::zero()) {
    const MonoTime before = clock_.Mono();
    ++waiters_;
    finished_.wait_for(lock.native(), wait, [&pending] { return pending.result.has_value(); });
    --waiters_;
    allowance.waited += clock_.Mono() - before;
  }
  if (pending.result) return *pending.result;
  return absl::UnavailableError("the schema registry has not yet responded to the request for " +
                                query.description);
}

absl::StatusOr<std::shared_ptr<Registry::Pending>> Registry::Start(const Query& query,
                                                                   Allowance& allowance) {
  if (const auto found = pending_.find(query.path); found != pending_.end()) return found->second;
  RETURN_IF_ERROR(Outage());
  if (pending_.size() >= kPendingMax || (!allowance.is_unlimited && allowance.lookups <= 0)) {
    return absl::UnavailableError(query.description +
                                  " was not looked up, because too many other schemas were");
  }
  if (!allowance.is_unlimited) --allowance.lookups;
  const auto pending = std::make_shared<Pending>(Pending{clock_.Mono()});
  pending_[query.path] = pending;
  threads_.Submit([this, query] { Run(query); });
  return pending;
}

Duration Registry::WaitFor(const Pending& pending) const {
  const MonoTime now = clock_.Mono();
  const bool is_slow = !unreachable_.ok() || std::ranges::any_of(pending_, [now](const auto& each) {
    return now - each.second->start >= kLongWait;
  });
  return pending.start + (is_slow || waiters_ >= kLongWaitersMax ? kShortWait : kLongWait) - now;
}

absl::Status Registry::Outage() const {
  return clock_.Mono() < retry_time_ ? unreachable_ : absl::OkStatus();
}

void Registry::Run(const Query& query) {
  const MonoTime deadline = clock_.Mono() + kLookupTimeout;
  absl::StatusOr<Found> result =
      LookUp(query, [&](const std::string& path) { return Request(path, deadline); });
  const MutexLock lock(mutex_);
  if (query.kind == Query::Kind::kSchema) Remember(query.path, result);
  pending_.extract(query.path).mapped()->result = std::move(result);
  finished_.notify_all();
}

absl::StatusOr<Response> Registry::Request(const std::string& path, MonoTime deadline) {
  if (is_stopping_ || clock_.Mono() >= deadline) {
    return absl::UnavailableError("the look-up in the schema registry took too long");
  }
  {
    const MutexLock lock(mutex_);
    RETURN_IF_ERROR(Outage());
  }
  absl::StatusOr<Response> response = transport_->Get(path);
  const MutexLock lock(mutex_);
  unreachable_ = absl::IsUnavailable(response.status()) ? response.status() : absl::OkStatus();
  retry_time_ = clock_.Mono() + kErrorLifetime;
  return response;
}

void Registry::Remember(const std::string& path, const absl::StatusOr<Found>& result) {
  const MonoTime expiry = clock_.Mono() + (result.ok() ? kSchemaLifetime : kErrorLifetime);
  SchemaCache::Entry* const old = cache_.Find(path);
  if (old != nullptr && old->result.ok() && absl::IsUnavailable(result.status())) {
    old->expiry = expiry;
  } else {
    cache_.Put({path, result, expiry});
  }
}

}  // namespace garam::schemas
