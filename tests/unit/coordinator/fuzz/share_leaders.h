// Partition leaders that load and store share states, and an operator who resets and deletes them.
// Requests may be delayed. Every write has a higher start offset than the one before, so the test
// can check that a load misses no acknowledged write, and that a replaced owner stores nothing.
//
// Threads:   the test's thread.
// Ownership: the constructor's arguments outlive it; it outlives the completions of its requests.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>

#include "coordinator/groups/group_coordinator.h"
#include "tests/unit/coordinator/fuzz/fuzz_host.h"

namespace garam {

class ShareLeaders {
 public:
  ShareLeaders(FuzzHost& host, GroupCoordinator& coordinator)
      : host_(host), coordinator_(coordinator) {}

  // One request of one leader, or of the operator.
  void Step(const SharePartitionKey& key);
  // Call it with the result of each request that deletes states of the group.
  void OnDeletion(const std::string& group, const absl::Status& status);

 private:
  struct Leader {
    SharePartitionKey key{};
    ShareOwner owner{};
    int64_t sequence = 0;
    bool has_loaded = false;
  };
  // The state that the successful requests have established.
  struct Known {
    ShareOwner owner{};
    Offset start{-1};
  };

  void Load(Leader& leader, const SharePartitionKey& key, ShareOwner owner);
  void Store(Leader& leader, const Leader& sent);
  void Reset(const SharePartitionKey& key);
  void Delete(const SharePartitionKey& key);

  FuzzHost& host_;
  GroupCoordinator& coordinator_;
  std::array<Leader, 2> leaders_{};
  std::map<SharePartitionKey, Known> known_;
  int64_t attempts_ = 0;
  int64_t writes_ = 0;
};

}  // namespace garam
