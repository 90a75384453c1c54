// A partition with a single replica, on a shard built from fakes. For tests of the parts of
// DataPartition.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/partition/leadership.h"
#include "broker/partition/lifecycle/log_settings.h"
#include "broker/partition/partition_context.h"
#include "broker/replica/initial_state.h"
#include "broker/replica/shard.h"
#include "common/status.h"
#include "common/testing/fake_executor.h"
#include "storage/testing/fake_file_system.h"
#include "storage/testing/fake_kv_store.h"
#include "tests/unit/broker/peers/no_peers.h"

namespace garam {

class PartitionFixture : public ::testing::Test, protected ReplicaEvents {
 protected:
  static constexpr NodeId kSelf{1};

  PartitionFixture() {
    EXPECT_TRUE(fs_.MakeDirectory("data").ok());
    core_options_.group = RaftGroupId(7);
    core_options_.self = kSelf;
    core_options_.incarnation = Incarnation(11);
  }
  ~PartitionFixture() override {
    pool_.Drop();
    home_.Drop();
  }

  // Opens an empty log and runs until the replica is the leader.
  void Lead() {
    Campaign();
    Settle(home_, pool_);
  }

  // Like Lead, but only starts the election.
  void Campaign() { Open({}); }

  // Opens an empty log. The replica starts an election unless there are `other_voters`.
  void Open(const std::vector<raft::Member>& other_voters) {
    const storage::LogIdentity identity{core_options_.group, "t", 0, TopicId{{1, 2, 3}}};
    auto log = storage::Log::Open(shard_.log_env(), identity, "data/t-0",
                                  LogOptionsOf(*context_.config), context_.replica);
    ASSERT_TRUE(log.ok()) << log.status();
    raft::Configuration founders;
    founders.voters = {{kSelf, core_options_.incarnation, raft::MemberRole::kVoter}};
    founders.voters.insert(founders.voters.end(), other_voters.begin(), other_voters.end());
    auto state = InitialStateOf(**log, HardState(), founders, LogIndex(0));
    ASSERT_TRUE(state.ok()) << state.status();
    auto core = std::make_unique<raft::Core>(core_options_, *std::move(state), shard_.random(),
                                             clock_.Mono());
    if (other_voters.empty()) core->Campaign(clock_.Mono());
    context_.open = true;
    context_.offsets.Open(Offset(0), LogIndex(0), Offset(0));
    leadership_.Open();
    context_.replica.Attach(std::move(core), *std::move(log));
  }

  // Forwards events to the leadership and the offsets, as DataPartition does. Tests of other parts
  // override these methods to forward to those parts too.
  void OnRole() override { leadership_.OnRole(); }
  void OnAppended(const std::vector<LogEntry>& entries) override {
    context_.offsets.OnAppended(entries);
  }
  void OnTruncated(LogIndex from, Offset next) override {
    context_.offsets.OnTruncated(from, next);
  }
  void OnCommitted(LogIndex commit) override { context_.offsets.OnCommitted(commit); }
  void OnProgress() override {
    if (!leadership_.leading()) return;
    leadership_.OnProgress();
    leadership_.Reconfigure();
  }
  void OnStorageFailed(const absl::Status&) override {}
  void OnStorageFree() override {}
  void OnReplaceable() override {}
  void OnNode(NodeId, bool) override {}
  void OnInstalled() override {}

  FakeClock clock_;
  FakeExecutor home_{clock_};
  FakeBlockingPool pool_;
  storage::FakeFileSystem fs_;
  storage::FakeKvStore kv_;
  NoPeers peers_;
  ReplicationThrottle throttle_;
  BackgroundBudget background_budget_{16e6};
  Shard shard_{{.self = kSelf,
                .executor = home_,
                .pool = pool_,
                .clock = clock_,
                .files = fs_,
                .kv = kv_,
                .streams = peers_,
                .control = peers_,
                .throttle = throttle_,
                .background_budget = background_budget_,
                .random_seed = 1,
                .boot_id = "boot",
                .batch_cache_bytes = 1 << 20,
                .on_fatal = [](const absl::Status& status) { ADD_FAILURE() << status; }}};
  raft::CoreOptions core_options_;
  std::vector<LeaderState> announced_;
  std::vector<LogIndex> members_reported_;
  DirectoryState directory_state_ = DirectoryState::kUnknown;
  PartitionContext context_{shard_, PartitionIdentity{TopicId{{1, 2, 3}}, "t", 0, RaftGroupId(7)},
                            std::make_shared<TopicConfig>(), *this};
  Leadership leadership_{
      context_,
      {kSelf},
      Millis(10'000),
      {.announce = [this](const LeaderState& state) { announced_.push_back(state); },
       .members = [this](RaftGroupId, LogIndex version) { members_reported_.push_back(version); },
       .ended = [] {},
       .isr_changed = [this] { OnProgress(); },
       .directory_state = [this](NodeId, Incarnation) { return directory_state_; }}};
};

}  // namespace garam
