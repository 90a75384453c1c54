// Regularly stores a snapshot of a tiered cluster in its object store, for `garam restore`
// (docs/design/backup.md#snapshots-of-a-tiered-cluster). It reads the cluster as the console does,
// also if the console is off.
//
// Threads:   it has one of its own. The const methods on any, and the rest on the owner's.
// Ownership: `broker` and `store` outlive it.
// Errors:    a failure is logged and retried, and the earlier snapshots stay.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <thread>

#include "broker/broker.h"
#include "broker/console/relay_network.h"
#include "common/metrics/metrics.h"
#include "common/mutex.h"
#include "storage/remote/object_store.h"

namespace garam::console {

class SnapshotWriter {
 public:
  SnapshotWriter(const Broker& broker, RelayTo relay, storage::ObjectStore& store);
  ~SnapshotWriter() { Stop(); }

  // Call it for each relayed request that this broker serves. A request of any broker's writer gets
  // a super user of this broker, because the response would otherwise omit what the caller may not
  // describe. Fails if there is an authorizer and no super user. Any thread.
  static absl::Status SetOwnUser(const BrokerConfig& config, RelayedCaller& caller);

  void Start();
  // Does not block. The writer relays no request afterwards.
  void Cancel();
  // Also cancels the store, and joins the thread.
  void Stop();

  void CollectMetrics(MetricSink& sink) const;
  // An election can make one attempt fail, so this needs several in a row.
  bool is_failing() const { return failures_ >= 3; }

 private:
  void Run();
  // Returns false if the writer is cancelled.
  bool Wait(Duration time);
  absl::Status WriteIfDue(uint64_t store_id);
  bool IsDue(int64_t age_ms) const;
  void Report(const absl::Status& status);

  const Broker& broker_;
  const RelayTo relay_;
  storage::ObjectStore& store_;
  const Duration interval_;
  Mutex mutex_;  // Held while `is_cancelled_` is set, and while a request is passed to `relay_`.
  std::condition_variable cancelled_;
  std::atomic<bool> is_cancelled_ = false;
  // The time of the newest known snapshot, or else that of the first attempt. 0 before that.
  std::atomic<int64_t> newest_ms_ = 0;
  std::atomic<int64_t> failures_ = 0;
  MonoTime quiet_until_ = MonoTime::min();
  std::thread thread_;
};

}  // namespace garam::console
