#include "broker/cluster/nodes/peer_pings.h"

#include <gtest/gtest.h>

#include "common/testing/fake_executor.h"

namespace garam {
namespace {

class PeerPingsTest : public testing::Test {
 protected:
  void Await() {
    pings_.Await([this] { ++done_; });
  }
  void Respond(size_t ping) { std::exchange(sent_.at(ping), nullptr)(); }

  FakeClock clock_;
  FakeExecutor executor_{clock_};
  std::set<NodeId> peers_{NodeId(2), NodeId(3)};
  std::vector<Task> sent_;
  int done_ = 0;
  PeerPings pings_{{executor_, clock_, [this] { return peers_; },
                    [this](NodeId, Task responded) { sent_.push_back(std::move(responded)); }}};
};

TEST_F(PeerPingsTest, CallersDuringARoundShareTheNextOne) {
  for (int i = 0; i < 5; ++i) Await();
  Respond(0);
  EXPECT_EQ(done_, 0);
  Respond(1);
  EXPECT_EQ(done_, 1);
  Respond(2);
  Respond(3);
  EXPECT_EQ(done_, 5);
  EXPECT_EQ(sent_.size(), 4U);
  EXPECT_EQ(executor_.timers(), 0U);
}

TEST_F(PeerPingsTest, ALateResponseDoesNotCountForTheNextRound) {
  Await();
  Await();
  executor_.RunFor(PeerPings::kRoundMax);
  EXPECT_EQ(done_, 1);
  Respond(0);
  Respond(1);
  EXPECT_EQ(done_, 1);
}

TEST_F(PeerPingsTest, ASingleBrokerDoesNotWait) {
  peers_.clear();
  Await();
  EXPECT_EQ(done_, 1);
}

TEST_F(PeerPingsTest, StopEndsAllWaits) {
  Await();
  Await();
  pings_.Stop();
  Await();
  EXPECT_EQ(done_, 3);
  EXPECT_EQ(executor_.timers(), 0U);
}

}  // namespace
}  // namespace garam
