#include "broker/replica/witnesses.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/testing/fake_executor.h"
#include "storage/testing/fake_kv_store.h"

namespace garam {
namespace {

using ::testing::SizeIs;

constexpr RaftGroupId kGroup{7};
constexpr Incarnation kSelf{9};

class WitnessesTest : public ::testing::Test {
 protected:
  WitnessesTest() { Start(); }

  // As after a restart: nothing is in memory.
  void Start() {
    witnesses_ = std::make_unique<Witnesses>(Witnesses::Env{
        executor_, pool_, store_, writer_, kSelf, [this](RaftGroupId) { return exists_; },
        [this](RaftGroupId group, raft::Outgoing response) {
          EXPECT_TRUE(store_.LoadWitness(group)->has_value()) << "responded before storing";
          sent_.push_back(std::move(response));
        }});
  }
  void RequestVote(int node, int term) {
    raft::WitnessVoteRequest request;
    request.term = Term(term);
    request.incarnation = Incarnation(static_cast<uint64_t>(100 + node));
    request.to = kSelf;
    request.voters = {NodeId(node)};
    witnesses_->Deliver(NodeId(node), {kGroup, request});
  }
  bool Granted(size_t index) {
    return std::get<raft::WitnessVoteReply>(sent_.at(index).message).granted;
  }

  FakeClock clock_;
  FakeExecutor executor_{clock_};
  FakeBlockingPool pool_;
  storage::FakeKvStore kv_;
  storage::HardStateStore store_{kv_};
  HardStateWriter writer_{executor_, pool_, clock_,
                          [this](const HardStateWriter::Records& records) {
                            return store_.Save(records.states, records.witnesses);
                          },
                          [](const absl::Status&) {}};
  bool exists_ = true;
  std::vector<raft::Outgoing> sent_;
  std::unique_ptr<Witnesses> witnesses_;
};

TEST_F(WitnessesTest, AVoteIsSentOnlyAfterItIsStored) {
  RequestVote(1, 3);
  RequestVote(1, 3);  // A duplicate, while the first vote is being stored.
  Settle(executor_, pool_);
  ASSERT_THAT(sent_, SizeIs(2));
  EXPECT_TRUE(Granted(0) && Granted(1));
}

TEST_F(WitnessesTest, AVoteSurvivesARestart) {
  RequestVote(1, 3);
  Settle(executor_, pool_);
  Start();
  RequestVote(2, 3);
  Settle(executor_, pool_);
  ASSERT_THAT(sent_, SizeIs(2));
  EXPECT_FALSE(Granted(1));
}

TEST_F(WitnessesTest, ADeletedGroupLeavesNoStoredState) {
  RequestVote(1, 3);
  Settle(executor_, pool_);
  witnesses_->Forget({kGroup});
  Settle(executor_, pool_);
  EXPECT_EQ(*store_.LoadWitness(kGroup), std::nullopt);
}

TEST_F(WitnessesTest, ADeletedGroupGetsNoVote) {
  exists_ = false;
  RequestVote(1, 3);
  Settle(executor_, pool_);
  EXPECT_THAT(sent_, SizeIs(0));
}

}  // namespace
}  // namespace garam
