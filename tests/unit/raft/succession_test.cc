// Which replica becomes the next leader.
#include "tests/unit/raft/core_fixture.h"

namespace garam::raft {
namespace {

class SuccessionTest : public CoreTest {
 protected:
  void AnnounceStarted(NodeId node, Duration ago) {
    for (NodeId observer : cluster().ids()) {
      if (cluster().alive(observer)) core(observer).NodeStarted(node, now() - ago);
    }
  }
  // Kills A and returns the next leader.
  NodeId SuccessorOfA() {
    cluster().Crash(kA, Cluster::Loss::kProcess);
    cluster().AnnounceDown(kA);
    cluster().RunFor(Millis(30));
    return cluster().Leader();
  }
  void MakeLedPreferring(NodeId preferred) {
    ClusterOptions options;
    options.adjust = [preferred](CoreOptions& core) { core.preferred = preferred; };
    MakeLed(options);
    cluster().RunFor(std::chrono::hours(1));
  }
};

TEST_F(SuccessionTest, ARecentlyRestartedReplicaRanksLast) {
  MakeLedPreferring(kC);
  AnnounceStarted(kC, std::chrono::seconds(6));
  EXPECT_EQ(SuccessorOfA(), kB);
}

TEST_F(SuccessionTest, AReplicaStartedLongAgoOrWithTheOthersKeepsItsRank) {
  MakeLedPreferring(kC);
  AnnounceStarted(kC, std::chrono::minutes(2));
  EXPECT_EQ(SuccessorOfA(), kC);
  MakeLedPreferring(kC);
  AnnounceStarted(kB, std::chrono::seconds(7));
  AnnounceStarted(kC, std::chrono::seconds(6));
  EXPECT_EQ(SuccessorOfA(), kC);
}

TEST_F(SuccessionTest, ATransferAvoidsARecentlyRestartedReplica) {
  MakeLedPreferring(kC);
  AnnounceStarted(kC, std::chrono::seconds(6));
  cluster().Do(kA, [&](Core& a) { EXPECT_TRUE(a.Transfer(kNoNode, now()).ok()); });
  cluster().Run();
  EXPECT_EQ(cluster().Leader(), kB);
}

}  // namespace
}  // namespace garam::raft
