// The clients of tiered topics. Consumers fetch from any replica, mostly below the local log start
// offset, and others search by time. With Fault::kTierChanges, an operator turns tiering on and
// off, and creates and deletes a tiered topic.
//
// Threads:   the world's.
// Ownership: what TierEnv refers to must outlive it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "tests/sim/tiers/tier_check.h"

namespace garam::sim {

class TierWorkload {
 public:
  explicit TierWorkload(const TierEnv& env) : env_(env) {}

  // Call it after Workload::Start.
  void Start();
  void Stop() { is_stopped_ = true; }

  // The batches that were fetched from below the local log start offset.
  size_t remote_reads() const { return remote_reads_; }

 private:
  struct Consumer {
    Workload::Target target;
    SimNode* node = nullptr;
    std::optional<Offset> next{};  // Unset: it seeks.
    std::optional<Term> last_epoch{};
    Isolation isolation = Isolation::kReadUncommitted;
    uint64_t request = 0;  // Responses to earlier requests do not move `next`.
    MonoTime retry_at{};
  };
  struct Request {
    uint64_t number = 0;
    Source source;
    ReadSpec spec;
    bool is_remote = false;
  };

  SimNode& AnyNode() { return *env_.nodes[env_.world.Below(env_.nodes.size())]; }
  void KeepFetching(Consumer& consumer);
  void Seek(Consumer& consumer, const DataPartition& partition);
  void SendFetch(Consumer& consumer, SimNode& node, const std::shared_ptr<Partition>& partition);
  void OnFetched(Consumer& consumer, const Request& request,
                 const absl::StatusOr<ReadResult>& result);
  void KeepSearching();
  void KeepChanging();
  void KeepDeleting();

  const TierEnv env_;
  std::vector<Consumer> consumers_;
  size_t remote_reads_ = 0;
  bool is_stopped_ = false;
};

}  // namespace garam::sim
