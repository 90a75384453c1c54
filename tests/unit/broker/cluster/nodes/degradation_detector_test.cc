#include "broker/cluster/nodes/degradation_detector.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace garam {
namespace {

// Detectors that exchange heartbeats. The nodes are numbered from 0.
class DegradationDetectorTest : public ::testing::Test {
 protected:
  struct Node {
    DegradationDetector detector;
    Duration disk = Millis(1);
    bool paused = false;
    bool is_old_release = false;
    MonoTime started_at{};
    std::optional<MonoTime> probe_began{};
    std::map<int, uint32_t> unheard{};
    NodeCondition condition{};
  };

  void Start(int brokers, int controllers = 0) {
    for (int i = 0; i < brokers + controllers; ++i) {
      nodes_.push_back({DegradationDetector({NodeId(i), i >= brokers, "/data"})});
    }
    Pass(6000);
  }
  void Cut(int a, int b) { blocked_.insert({{a, b}, {b, a}}); }
  void Beat(int id) {
    Node& node = nodes_[id];
    if (node.probe_began && now_ - *node.probe_began >= node.disk) {
      node.detector.EndProbe(std::max<Duration>(node.disk, now_ - *node.probe_began - Millis(100)));
      node.probe_began.reset();
    }
    std::set<NodeId> members;
    for (int other = 0; other < std::ssize(nodes_); ++other) {
      if (other != id) members.emplace(other);
    }
    node.condition = node.detector.Tick(members, now_);
    ever_resigned_ |= node.condition.resigns;
    if (node.detector.BeginProbe(now_)) node.probe_began = now_;
    for (const NodeId member : members) {
      Heartbeat heartbeat{.unheard = node.unheard[member.value()]++,
                          .uptime = now_ - node.started_at};
      if (!node.is_old_release) heartbeat.condition = node.condition;
      if (blocked_.contains({id, member.value()})) continue;
      nodes_[member.value()].unheard[id] = 0;
      nodes_[member.value()].detector.OnHeartbeat(NodeId(id), heartbeat, now_);
    }
  }
  // One letter for each node: N(etwork), S(low), V(ery slow) or H(ung), in lower case unless it
  // resigns.
  std::string Pass(int ms) {
    for (; ms > 0; ms -= 100) {
      now_ += Millis(100);
      for (int id = 0; id < std::ssize(nodes_); ++id) {
        if (!nodes_[id].paused) Beat(id);
      }
    }
    std::string states;
    for (const Node& node : nodes_) {
      states += (node.condition.resigns ? "?NSVH"
                                        : "-nsvh")[static_cast<int>(node.condition.degradation)];
    }
    return states;
  }

  MonoTime now_{};
  std::deque<Node> nodes_;
  std::set<std::pair<int, int>> blocked_;
  bool ever_resigned_ = false;
};

TEST_F(DegradationDetectorTest, AHungDiskIsNamedAndRecoversAfterAWait) {
  Start(3);
  nodes_[0].disk = kForever;
  EXPECT_EQ(Pass(1500), "---");
  EXPECT_EQ(Pass(1000), "H--");
  EXPECT_EQ(nodes_[2].detector.DegradedNodes().at(NodeId(0)).detail, "/data");
  nodes_[0].disk = Millis(1);
  EXPECT_EQ(Pass(2500), "H--");
  EXPECT_EQ(Pass(1000), "---");
}

TEST_F(DegradationDetectorTest, ADiskIsSlowOnlyIfThatLastsAndMatters) {
  Start(3);
  nodes_[0].disk = Millis(1500);
  Pass(2000);
  nodes_[0].disk = Millis(90);
  Pass(10'000);
  EXPECT_FALSE(ever_resigned_);
  nodes_[0].disk = Millis(200);
  EXPECT_EQ(Pass(2500), "S--");
  nodes_[0].disk = Millis(300);
  EXPECT_EQ(Pass(2500), "V--");
}

TEST_F(DegradationDetectorTest, ADiskThatAlmostHangsIsSlowAfterTwoProbes) {
  Start(3);
  nodes_[0].disk = Millis(1900);
  EXPECT_EQ(Pass(4300), "V--");
}

TEST_F(DegradationDetectorTest, NobodyResignsWhenAllDisksAreSlowOrHang) {
  Start(3);
  for (Node& node : nodes_) node.disk = Millis(600);
  nodes_[0].disk = Millis(3000);
  EXPECT_EQ(Pass(30'000), "---");
  for (Node& node : nodes_) node.disk = kForever;
  EXPECT_EQ(Pass(11'000), "hhh");
  for (Node& node : nodes_) node.disk = Millis(1);
  EXPECT_EQ(Pass(4000), "---");
  EXPECT_FALSE(ever_resigned_);
}

TEST_F(DegradationDetectorTest, BrokersAreNotComparedWithDedicatedControllers) {
  Start(3, 3);
  for (int id = 0; id < 3; ++id) nodes_[id].disk = Millis(300);
  EXPECT_EQ(Pass(10'000), "------");
  nodes_[3].disk = kForever;
  EXPECT_EQ(Pass(3000), "---H--");
}

TEST_F(DegradationDetectorTest, ASingleBrokerReportsItsHungDisk) {
  Start(1);
  nodes_[0].disk = kForever;
  EXPECT_EQ(Pass(11'000), "h");
}

TEST_F(DegradationDetectorTest, NobodyResignsBesideAnOlderRelease) {
  Start(3);
  nodes_[2].is_old_release = true;
  nodes_[0].disk = kForever;
  EXPECT_EQ(Pass(5000), "h--");
}

TEST_F(DegradationDetectorTest, APausedProcessDegradesNoNode) {
  Start(3);
  nodes_[0].disk = kForever;
  Pass(500);
  nodes_[0].paused = true;
  EXPECT_EQ(Pass(20'000), "---");
  nodes_[0].paused = false;
  Pass(100);
  nodes_[0].disk = Millis(1);
  EXPECT_EQ(Pass(10'000), "---");
  EXPECT_FALSE(ever_resigned_);
}

TEST_F(DegradationDetectorTest, BothEndsOfOneBrokenLinkResign) {
  Start(3);
  Cut(0, 1);
  EXPECT_EQ(Pass(2300), "NN-");
  EXPECT_EQ(nodes_[0].condition.detail, "1");
  blocked_ = {{0, 1}};
  EXPECT_EQ(Pass(20'000), "NN-");
  blocked_.clear();
  EXPECT_EQ(Pass(3500), "---");
}

TEST_F(DegradationDetectorTest, OnlyTheNodeWithMoreBrokenLinksResigns) {
  Start(5);
  for (int id = 1; id <= 3; ++id) Cut(0, id);
  EXPECT_EQ(Pass(3000), "N----");
}

TEST_F(DegradationDetectorTest, ANodeThatNobodyHearsIsDegraded) {
  Start(3);
  blocked_ = {{0, 1}, {0, 2}};
  EXPECT_EQ(Pass(3000), "N--");
}

TEST_F(DegradationDetectorTest, NobodyResignsIfNoNodeIsBetterConnected) {
  Start(4);
  Cut(0, 1);
  Cut(2, 3);
  EXPECT_EQ(Pass(3000), "nnnn");
}

TEST_F(DegradationDetectorTest, AReturningNodeMayConnectToItsPeersSecondsApart) {
  Cut(0, 1);
  Cut(0, 2);
  Start(3);
  blocked_ = {{0, 2}, {2, 0}};
  Pass(4000);
  blocked_.clear();
  Pass(10'000);
  EXPECT_FALSE(ever_resigned_);
}

TEST_F(DegradationDetectorTest, AQuicklyRestartedNodeMayConnectToItsPeersSecondsApart) {
  Start(3);
  nodes_[0].started_at = now_;
  Cut(0, 2);
  Pass(4000);
  blocked_.clear();
  Pass(10'000);
  EXPECT_FALSE(ever_resigned_);
}

TEST_F(DegradationDetectorTest, RepeatedPausesAreNotABrokenLink) {
  Start(3);
  for (int i = 0; i < 3; ++i) {
    nodes_[0].paused = true;
    Pass(1500);
    nodes_[0].paused = false;
    EXPECT_EQ(Pass(100), "---");
  }
}

TEST_F(DegradationDetectorTest, AHungDiskFailsReadinessButABrokenLinkDoesNot) {
  Start(3);
  Cut(0, 1);
  ASSERT_EQ(Pass(2300), "NN-");
  for (const Node& node : nodes_) EXPECT_FALSE(node.condition.FailsReadiness());
  nodes_[0].disk = Millis(60'000);
  Pass(3000);
  EXPECT_TRUE(nodes_[0].condition.FailsReadiness());
}

}  // namespace
}  // namespace garam
