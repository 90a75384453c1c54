// Serves share calls for the partitions on this broker. The calls come from other brokers or from
// this one.
//
// Threads:   call Serve on the executor of `shard`. `done` runs on the shard of the call that
//            finishes last, possibly before Serve has returned.
// Ownership: it must outlive the calls in progress, and so must the objects that Env refers to.
// Errors:    per call. kNotLeader or kNotCoordinator if this broker does not lead the destination.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/partition/partition.h"
#include "broker/share/cluster/share_call.h"
#include "common/clock.h"
#include "common/executor.h"

namespace garam {

class ShareCallServer {
 public:
  struct Env {
    std::vector<Executor*> executors;  // One per shard.
    const Clock& clock;
    // Returns null if the partition is not open on this broker.
    std::function<std::shared_ptr<Partition>(RaftGroupId)> find;
    // See ShareService::ResumeDeadLetters.
    std::function<void(const std::string& group, const std::shared_ptr<Partition>&)> resume_letters;
    // See ShareService::CheckOwner.
    std::function<void(const std::string& group, const std::shared_ptr<Partition>&)> check_owner;
  };

  explicit ShareCallServer(Env env) : env_(std::move(env)) {}

  void Serve(std::vector<ShareCall> calls, size_t shard, ShareCallsDone done) const;

 private:
  // On the partition's shard.
  void ServeCall(const std::shared_ptr<Partition>& partition, ShareCall call,
                 ShareCallDone done) const;

  const Env env_;
};

}  // namespace garam
