#include "broker/cluster/stop/stop_claim.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <vector>

#include "broker/cluster/stop/node_processes.h"
#include "common/random.h"

namespace garam {
namespace {

// Five nodes that are all told to stop, and start again afterwards. Each step lets one node do one
// thing, so responses are delayed and interleaved at random. Some are lost.
//
// The invariant: a stop leaves two working replicas of each of the node's partitions.
class ClaimingNodes {
 public:
  ClaimingNodes(uint64_t seed, bool skips_claims) : random_(seed), skips_claims_(skips_claims) {
    for (uint64_t count = 1 + random_.Below(3); count > 0; --count) {
      const size_t first = random_.Below(kNodes);
      partitions_.push_back({first, (first + 1) % kNodes, (first + 2 + random_.Below(3)) % kNodes});
    }
    // The others must let this one go first, whatever its id is.
    if (random_.Below(2) == 0) nodes_[random_.Below(kNodes)].is_broken = true;
  }

  void Run() {
    for (int step = 0; step < 100'000 && !all_restarted(); ++step) Step(random_.Below(kNodes));
  }
  bool all_restarted() const { return std::ranges::all_of(nodes_, &Node::has_restarted); }
  bool was_safe() const { return was_safe_; }

 private:
  static constexpr size_t kNodes = 5;

  struct Node {
    StopPhase phase = StopPhase::kRunning;
    bool is_broken = false;  // Its replicas are out of sync until it restarts.
    bool has_restarted = false;
    // These belong to the check in progress.
    std::array<bool, kNodes> asked{};
    std::array<bool, kNodes> down{};
    std::vector<NodeId> claiming{};
  };

  void Step(size_t id) {
    Node& node = nodes_[id];
    if (node.phase == StopPhase::kRunning) {
      if (!node.has_restarted) node.phase = StopPhase::kWaiting;
    } else if (node.phase == StopPhase::kStopping) {
      if (random_.Below(50) == 0) node = {.has_restarted = true};
    } else if (const size_t peer = random_.Below(kNodes); peer != id && !node.asked[peer]) {
      Ask(node, peer);
    } else if (peer == id && std::ranges::count(node.asked, true) == kNodes - 1) {
      Decide(id);
    }
  }

  void Ask(Node& node, size_t peer) {
    const bool is_lost = random_.Below(20) == 0;
    const StopPhase phase = nodes_[peer].phase;
    node.asked[peer] = true;
    node.down[peer] = is_lost || CountsAsDown(phase) || nodes_[peer].is_broken;
    if (!is_lost && phase == StopPhase::kClaiming) node.claiming.push_back(IdOf(peer));
  }

  void Decide(size_t id) {
    Node& node = nodes_[id];
    const StopPhase next =
        NextStopPhase(IdOf(id), skips_claims_ ? StopPhase::kClaiming : node.phase,
                      CanStop(id, node.down), node.claiming);
    node = {.phase = next, .is_broken = node.is_broken};
    if (next != StopPhase::kStopping) return;
    std::array<bool, kNodes> down{};
    for (size_t peer = 0; peer < kNodes; ++peer) {
      down[peer] = nodes_[peer].phase == StopPhase::kStopping || nodes_[peer].is_broken;
    }
    was_safe_ = was_safe_ && CanStop(id, down);
  }

  bool CanStop(size_t id, const std::array<bool, kNodes>& down) const {
    return std::ranges::none_of(partitions_, [&](const std::array<size_t, 3>& replicas) {
      return std::ranges::contains(replicas, id) &&
             std::ranges::any_of(replicas, [&](size_t peer) { return peer != id && down[peer]; });
    });
  }

  static NodeId IdOf(size_t index) { return NodeId(static_cast<int32_t>(index)); }

  SeededRandom random_;
  const bool skips_claims_;
  std::vector<std::array<size_t, 3>> partitions_;
  std::array<Node, kNodes> nodes_{};
  bool was_safe_ = true;
};

TEST(StopClaimTest, NodesStopSafelyAndAllOfThemGetTheirTurn) {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    ClaimingNodes nodes(seed, /*skips_claims=*/false);
    nodes.Run();
    ASSERT_TRUE(nodes.was_safe()) << "seed " << seed;
    ASSERT_TRUE(nodes.all_restarted()) << "seed " << seed;
  }
}

TEST(StopClaimTest, OneCheckWithoutAClaimViolatesTheInvariant) {
  int violations = 0;
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    ClaimingNodes nodes(seed, /*skips_claims=*/true);
    nodes.Run();
    if (!nodes.was_safe()) ++violations;
  }
  EXPECT_GT(violations, 0);
}

TEST(StopClaimTest, OnlyTheLowestOfSeveralClaimsIsKept) {
  const auto after_refusal = [](const std::vector<NodeId>& claiming) {
    return NextStopPhase(NodeId(2), StopPhase::kClaiming, /*can_stop=*/false, claiming);
  };
  EXPECT_EQ(after_refusal({NodeId(2), NodeId(3)}), StopPhase::kClaiming);
  EXPECT_EQ(after_refusal({NodeId(1), NodeId(2), NodeId(3)}), StopPhase::kWaiting);
  EXPECT_EQ(after_refusal({NodeId(2)}), StopPhase::kWaiting);
}

class NodeProcessesTest : public ::testing::Test {
 protected:
  using Contact = NodeProcesses::Contact;
  static constexpr NodeId kPeer{2};

  static MonoTime At(int64_t ms) { return MonoTime() + Millis(ms); }

  NodeProcesses processes_{NodeId(1), Millis(400), At(0)};
};

TEST_F(NodeProcessesTest, ASilentPeerCountsAsRunningForLongerThanOneThatHasClosedItsConnections) {
  processes_.OnHeartbeat(kPeer, {}, At(60'000));
  EXPECT_TRUE(processes_.KeepsRunning(kPeer, Contact::kClosed, At(61'000)));
  EXPECT_FALSE(processes_.KeepsRunning(kPeer, Contact::kClosed, At(63'000)));
  EXPECT_TRUE(processes_.KeepsRunning(kPeer, Contact::kSilent, At(80'000)));
  EXPECT_FALSE(processes_.KeepsRunning(kPeer, Contact::kSilent, At(91'000)));
  EXPECT_TRUE(processes_.KeepsRunning(kPeer, Contact::kLive, At(91'000)));
}

TEST_F(NodeProcessesTest, APeerThatWasNeverHeardIsNotCutOff) {
  EXPECT_TRUE(processes_.KeepsRunning(kPeer, Contact::kSilent, At(1000)));
  EXPECT_FALSE(processes_.KeepsRunning(kPeer, Contact::kSilent, At(3000)));
}

TEST_F(NodeProcessesTest, APeerHasBeenToldToStopUntilItRestarts) {
  processes_.OnHeartbeat(kPeer, {.uptime = Millis(9000), .stop_phase = StopPhase::kWaiting}, At(0));
  EXPECT_FALSE(processes_.KeepsRunning(kPeer, Contact::kSilent, At(1)));
  EXPECT_FALSE(processes_.HasJustStarted(kPeer, At(1)));
  EXPECT_EQ(processes_.WaitingAmong({NodeId(1), kPeer}), std::vector{kPeer});
  processes_.OnRestarted(kPeer, At(1000));
  EXPECT_TRUE(processes_.KeepsRunning(kPeer, Contact::kLive, At(9000)));
  EXPECT_TRUE(processes_.HasJustStarted(kPeer, At(9000)));
  processes_.OnHeartbeat(kPeer, {.uptime = Millis(100)}, At(9000));
  EXPECT_TRUE(processes_.HasJustStarted(kPeer, At(10'000)));
  EXPECT_FALSE(processes_.HasJustStarted(kPeer, At(12'000)));
}

}  // namespace
}  // namespace garam
