// A simulated share consumer. It sends heartbeats to the group's coordinator, and calls the
// ShareService of a broker as the request handlers do. It accepts, releases, rejects and renews
// records, lets locks expire, cancels fetches, closes sessions, and sometimes asks a broker that
// does not lead. The ledgers see all of that.
//
// Threads:   the world's.
// Ownership: what Env refers to must outlive it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/share/share_service.h"
#include "tests/sim/groups/group_clients.h"
#include "tests/sim/records/workload.h"
#include "tests/sim/shares/share_ledger.h"

namespace garam::sim {

// Whether the broker accepts clients, and has the configuration of the simulated share group.
bool ServesShares(const SimNode& node);

class ShareClient {
 public:
  static constexpr char kGroup[] = "sharers";
  static constexpr char kTopic[] = "t0";

  struct Env {
    World& world;
    const Options& options;
    Workload& workload;
    const std::vector<std::unique_ptr<SimNode>>& nodes;
    GroupClients::Reach reach;  // The group's coordinator.
    std::function<ShareLedger&(RaftGroupId)> ledger;
  };

  ShareClient(Env env, size_t number) : env_(std::move(env)), number_(number) {}

  void Start();
  // Sends no more requests, and does not close its session.
  void Stop();
  // Starts again, and accepts every record from now on.
  void Drain();

 private:
  // By partition index.
  using Decisions = std::map<int32_t, ShareLedger::Decisions>;
  // One partition of a request.
  struct Part {
    std::shared_ptr<Partition> partition;
    ShareLedger::Request request{};
  };

  void BecomeNewMember();
  void KeepHeartbeating(uint64_t run);
  void Heartbeat();

  // Runs `task` on the client's shard of `node`, unless the process ends first.
  void Send(SimNode& node, std::function<void()> task);
  // Takes the next step after `wait`, unless a later call supersedes this one.
  void NextAfter(Duration wait);
  void OnResponse(uint64_t step);
  void Next();

  void Fetch();
  AcquireLimits DrawLimits();
  ShareFetchPlan PlanFetch(SimNode& node, const ShareMember& member,
                           const std::vector<int32_t>& assigned);
  void ServeFetch(SimNode& node, const ShareFetchPlan& plan, uint64_t step);
  void OnFetched(SimNode& node, const ShareFetchPlan& plan, const std::vector<Part>& parts,
                 uint64_t step, ShareService::FetchResults results);
  void Hold(int32_t partition, const AcquiredRecords& acquired);
  AcknowledgeType Decide(Offset offset);
  void Acknowledge();
  void ServeAcknowledge(SimNode& node, const ShareMember& member, const Decisions& decisions,
                        uint64_t step);
  void CloseSession();
  void DescribeWindows(SimNode& node);

  size_t home() const { return number_ % env_.options.shards; }

  const Env env_;
  const size_t number_;
  ShareMember member_;
  uint64_t lives_ = 0;
  int32_t epoch_ = 0;
  std::vector<int32_t> assigned_;
  uint64_t run_ = 0;   // Start and Stop end the heartbeats of earlier runs.
  uint64_t step_ = 0;  // Responses to earlier steps are ignored.
  bool is_draining_ = false;
  SimNode* session_at_ = nullptr;
  // The next acknowledgements for the records that the client holds at `session_at_`.
  Decisions held_;
};

}  // namespace garam::sim
