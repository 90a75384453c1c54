// ACLs and SCRAM users on complete brokers: replication, restarts and recovery.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cerrno>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/testing/status_matchers.h"
#include "coordinator/metadata/controller/recovery.h"
#include "tests/unit/broker/test_cluster.h"
#include "tests/unit/coordinator/metadata/security_samples.h"

namespace garam {
namespace {

class SecurityClusterTest : public ::testing::Test {
 protected:
  static constexpr NodeId kOne{1}, kTwo{2}, kThree{3};
  static constexpr sasl::Mechanism kSha256 = sasl::Mechanism::kScramSha256;

  SecurityClusterTest() {
    cluster_.adjust = [this](BrokerConfig& config) {
      config.security = security_;
      if (small_segments_) config.metadata_segment_bytes = 1024;
    };
  }

  void ListInitialUser() { security_.initial_users = {{"alice", kSha256, SampleCredential("s")}}; }
  bool BecomesReady(NodeId node) {
    return cluster_.RunUntil([&] { return cluster_.ready(node); });
  }
  void StartAllAndWait() {
    cluster_.StartAll();
    for (const NodeId node : {kOne, kTwo, kThree}) ASSERT_TRUE(BecomesReady(node));
  }
  void Pass(int ms) {
    cluster_.RunUntil([] { return false; }, ms);
  }
  MonoTime Deadline() { return cluster_.clock().Mono() + Millis(15'000); }

  template <class Request>
  AnswerTo<Request> Ask(NodeId node, Request request) {
    std::optional<AnswerTo<Request>> result;
    cluster_.core(node).AskController(std::move(request), Deadline(), 0,
                                      [&result](auto answer) { result = std::move(answer); });
    EXPECT_TRUE(cluster_.RunUntil([&] { return result.has_value(); }));
    return result.value();
  }
  template <class Request>
  void Change(Request request) {
    EXPECT_THAT(Ask(kOne, std::move(request)), testing::Each(IsOk()));
  }
  static AlterScramUsers AliceDeleted() {
    return {.changes = {{.user = "alice", .deletions = {kSha256}}}};
  }
  bool HasAcl(NodeId node) { return cluster_.core(node).image()->acls().Contains(acl_); }
  bool HasAlice(NodeId node) {
    return cluster_.core(node).image()->FindScramCredential(kSha256, "alice").has_value();
  }
  bool EveryBrokerGetsTheAcl() {
    return cluster_.RunUntil([&] { return HasAcl(kOne) && HasAcl(kTwo) && HasAcl(kThree); });
  }

  const Acl acl_ = SampleAcl("t");
  SecuritySettings security_{.authorizer = {.enabled = true}};
  bool small_segments_ = false;
  TestCluster cluster_{3};
};

TEST_F(SecurityClusterTest, AnAclReachesEveryBroker) {
  StartAllAndWait();
  Change(CreateAcls{{acl_}});
  EXPECT_TRUE(HasAcl(kOne)) << "the broker that responds has it at once";
  EXPECT_TRUE(EveryBrokerGetsTheAcl());
}

TEST_F(SecurityClusterTest, ARestartedBrokerCatchesUpBeforeItServes) {
  StartAllAndWait();
  Change(CreateAcls{{acl_}});
  ASSERT_TRUE(EveryBrokerGetsTheAcl());
  Pass(1000);
  cluster_.Kill(kThree);
  Change(DeleteAcls{{acl_}});
  cluster_.Start(kThree);
  ASSERT_TRUE(BecomesReady(kThree));
  EXPECT_FALSE(HasAcl(kThree));
}

class SecurityPowerLossTest : public SecurityClusterTest,
                              public ::testing::WithParamInterface<int> {
 protected:
  // Cuts all power in the step in which the node has applied the change, and restarts only it.
  void RestartAloneAfter(const std::function<bool()>& applied) {
    ASSERT_TRUE(cluster_.RunUntil(applied));
    cluster_.PowerLoss();
    cluster_.Start(node_);
    ASSERT_TRUE(BecomesReady(node_));
  }

  const NodeId node_{GetParam()};
};

TEST_P(SecurityPowerLossTest, ABrokerWithoutAControllerKeepsTheAclThatItHadApplied) {
  StartAllAndWait();
  Pass(1000);
  cluster_.core(kOne).AskController(CreateAcls{{acl_}}, Deadline(), 0, [](const auto&) {});
  RestartAloneAfter([&] { return HasAcl(node_); });
  EXPECT_TRUE(HasAcl(node_));
}

TEST_P(SecurityPowerLossTest, ADeletedUserDoesNotReturnWithoutAController) {
  ListInitialUser();
  StartAllAndWait();
  Pass(1000);
  cluster_.core(kOne).AskController(AliceDeleted(), Deadline(), 0, [](const auto&) {});
  RestartAloneAfter([&] { return !HasAlice(node_); });
  EXPECT_FALSE(HasAlice(node_));
}

INSTANTIATE_TEST_SUITE_P(EachBroker, SecurityPowerLossTest, ::testing::Values(1, 2, 3));

TEST_F(SecurityClusterTest, ABrokerThatCannotStoreTheMarkStillAppliesTheChange) {
  StartAllAndWait();
  Pass(1000);
  cluster_.rows(kThree).SetFaults([](const storage::KvBatch&, bool) { return ENOSPC; });
  Change(CreateAcls{{acl_}});
  EXPECT_TRUE(EveryBrokerGetsTheAcl());
}

TEST_F(SecurityClusterTest, AclsAndUsersSurviveARecovery) {
  ListInitialUser();
  StartAllAndWait();
  Change(CreateAcls{{acl_}});
  ASSERT_TRUE(EveryBrokerGetsTheAcl());
  cluster_.PowerLoss();
  for (const NodeId node : {kOne, kTwo}) {
    cluster_.files(node).Wipe();
    cluster_.LoseRows(node);
  }
  cluster_.Start(kThree);
  ASSERT_TRUE(BecomesReady(kThree));
  Pass(5000);
  BrokerCore& survivor = cluster_.core(kThree);
  const auto fence = PlanFencing(*survivor.image(), {kOne, kTwo}, survivor.replica_view());
  ASSERT_THAT(fence, IsOk());
  ASSERT_THAT(Ask(kThree, *fence), IsOk());
  security_.initial_users.clear();
  cluster_.Start(kOne);
  ASSERT_TRUE(BecomesReady(kOne));
  EXPECT_TRUE(HasAcl(kThree) && HasAlice(kThree));
  EXPECT_TRUE(HasAcl(kOne) && HasAlice(kOne));
}

TEST_F(SecurityClusterTest, ABrokerThatIsFarBehindGetsTheAclsInASnapshot) {
  small_segments_ = true;
  StartAllAndWait();
  cluster_.Kill(kThree);
  CreateAcls many;
  for (int i = 0; i < 3000; ++i) many.acls.push_back(SampleAcl(absl::StrCat("topic-", i)));
  Change(many);
  ASSERT_TRUE(cluster_.RunUntil([&] {
    return cluster_.core(kOne).metadata_replica()->log().first_index() > LogIndex(20) &&
           cluster_.core(kTwo).metadata_replica()->log().first_index() > LogIndex(20);
  }));
  cluster_.Start(kThree);
  ASSERT_TRUE(BecomesReady(kThree));
  EXPECT_EQ(cluster_.core(kThree).image()->acls().size(), many.size());
}

TEST_F(SecurityClusterTest, InitialUsersExistWhenTheFirstBrokerBecomesReady) {
  ListInitialUser();
  cluster_.StartAll();
  ASSERT_TRUE(cluster_.RunUntil(
      [&] { return cluster_.ready(kOne) || cluster_.ready(kTwo) || cluster_.ready(kThree); }));
  for (const NodeId node : {kOne, kTwo, kThree}) {
    EXPECT_TRUE(!cluster_.ready(node) || HasAlice(node));
  }
}

TEST_F(SecurityClusterTest, AnOpenClusterGetsItsInitialUsersOnce) {
  security_ = SecuritySettings();
  StartAllAndWait();
  ListInitialUser();
  cluster_.Kill(kTwo);
  cluster_.Start(kTwo);
  ASSERT_TRUE(BecomesReady(kTwo));
  EXPECT_TRUE(HasAlice(kTwo));
  Change(AliceDeleted());
  cluster_.PowerLoss();
  StartAllAndWait();
  Pass(3000);
  for (const NodeId node : {kOne, kTwo, kThree}) EXPECT_FALSE(HasAlice(node));
}

}  // namespace
}  // namespace garam
