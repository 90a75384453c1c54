// Finds out why a producer's records are not acknowledged. A response with NOT_ENOUGH_REPLICAS does
// not name the brokers that are down, and a cluster without a majority may not even issue the
// producer ID that the first request needs.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "absl/status/statusor.h"
#include "client/core/client.h"
#include "client/producer/settings.h"
#include "common/mutex.h"

namespace garam::producer {

struct Rejections {
  // The partitions that reject writes, each with NOT_ENOUGH_REPLICAS and its cause.
  std::map<int32_t, absl::Status> errors{};
  bool has_leaderless = false;    // Records may also be waiting for an election.
  bool is_config_denied = false;  // The user may not read min.insync.replicas.
};

// Reads min.insync.replicas only if `checks_in_sync`, which is for acks=all.
// Threads and errors are those of Client.
absl::StatusOr<Rejections> FindRejections(client::Client& client, const std::string& topic,
                                          bool checks_in_sync);

// Calls FindRejections with a short timeout. It repeats neither a rejected login nor a denied
// request.
//
// Threads:   one.
// Ownership: the settings and the network must outlive it.
class RejectionSearch {
 public:
  RejectionSearch(const Settings& settings, client::Network& network)
      : settings_(settings), network_(network), checks_in_sync_(settings.acks == -1) {}

  // Asks any of `addresses`.
  absl::StatusOr<Rejections> Find(std::vector<client::Endpoint> addresses);

 private:
  const Settings& settings_;
  client::Network& network_;
  bool checks_in_sync_;
  std::set<client::Endpoint> skipped_;  // These have returned an authentication error.
  std::optional<client::Client> client_;
};

// Searches for rejections while a producer's records are waiting.
//
// Threads: any. The functions in Options run on the watch's own thread, so that a slow broker does
//          not delay delivery reports.
class RejectionWatch {
 public:
  struct Options {
    std::function<bool()> has_records;
    std::function<absl::StatusOr<Rejections>()> find;
    std::function<void(std::string_view)> warn;
  };

  explicit RejectionWatch(Options options);
  ~RejectionWatch();

  void OnAcknowledged() { has_progress_.store(true, std::memory_order_relaxed); }

  // The error of the partition, or of any partition if it is negative. OK if there is none.
  absl::Status ErrorOf(int32_t partition) const;
  // The partitions that have rejected writes for some seconds in which no record was acknowledged.
  std::vector<int32_t> PersistentPartitions() const;

 private:
  void Run();
  void Check();

  const Options options_;
  std::atomic<bool> has_progress_ = false;
  int waiting_checks_ = 0;  // Consecutive checks that found records. Used only by thread_.
  mutable Mutex mutex_;
  std::condition_variable stop_;
  bool is_stopped_ ABSL_GUARDED_BY(mutex_) = false;
  Rejections found_ ABSL_GUARDED_BY(mutex_);
  // By partition, the consecutive checks that found its rejection and no progress.
  std::map<int32_t, int> rejected_checks_ ABSL_GUARDED_BY(mutex_);
  std::thread thread_;
};

}  // namespace garam::producer
