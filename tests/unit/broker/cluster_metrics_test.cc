// Metrics that combine data from several brokers, scraped from complete in-process brokers.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "common/status.h"
#include "coordinator/groups/group_coordinator.h"
#include "tests/unit/broker/batch_builder.h"
#include "tests/unit/broker/test_cluster.h"

namespace garam {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class ClusterMetricsTest : public ::testing::Test {
 protected:
  void SetUp() override {
    cluster_.StartAll();
    ASSERT_TRUE(cluster_.CreateTopic(kGroupsTopic));
    for (const std::string& topic : kTopics) {
      ASSERT_TRUE(cluster_.CreateTopic(topic));
      Fill(topic);
    }
  }

  // Produces three records that are 60, 50 and 40 seconds old.
  void Fill(const std::string& topic) {
    BatchBuilder batch;
    batch.records = {{}, {.timestamp_delta_ms = 10'000}, {.timestamp_delta_ms = 20'000}};
    batch.base_timestamp_ms = cluster_.clock().WallMs() - 60'000;
    auto stored = std::make_shared<bool>(false);
    ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.LeaderOf(topic) != kNoNode; }));
    cluster_.PartitionOn(cluster_.LeaderOf(topic), topic)
        ->Produce(batch.Build(), Acks::kAll, cluster_.clock().Mono() + Millis(30'000),
                  [stored](const absl::StatusOr<ProduceResult>& result) { *stored = result.ok(); });
    ASSERT_TRUE(cluster_.RunUntil([&] { return *stored; }));
  }

  void Commit(int64_t offset) {
    auto committed = std::make_shared<bool>(false);
    bool requested = false;
    ASSERT_TRUE(cluster_.RunUntil([&] {
      const NodeId leader = cluster_.LeaderOf(kGroupsTopic);
      if (leader == kNoNode) return false;
      cluster_.PartitionOn(leader, kGroupsTopic)->WithGroups([&](GroupCoordinator& groups) {
        if (!groups.leads()) return;
        GroupCoordinator::OffsetCommit commit;
        CommittedOffset committed_offset;
        committed_offset.offset = Offset(offset);
        committed_offset.commit_timestamp_ms = cluster_.clock().WallMs();
        for (const std::string& topic : kTopics)
          commit.offsets.push_back({{topic, 0}, committed_offset});
        groups.CommitOffsets("g", std::move(commit),
                             [committed](const absl::Status& status) { *committed = status.ok(); });
        requested = true;
      });
      return requested;
    }));
    ASSERT_TRUE(cluster_.RunUntil([&] { return *committed; }));
  }

  enum class Page { kOwn, kCluster };
  std::string Scrape(NodeId node, Page which) {
    Metrics own;
    Metrics cluster_wide;
    cluster_.core(node).AddMetrics(own, cluster_wide);
    FakeBlockingPool pool;
    std::optional<std::string> page;
    (which == Page::kOwn ? own : cluster_wide).Scrape(pool, [&](std::string text) {
      page = std::move(text);
    });
    EXPECT_TRUE(cluster_.RunUntil([&] { return pool.RunAll() > 0 || page.has_value(); }));
    return page.value_or("");
  }
  // The value of a series, or nullopt if the page lacks it.
  static std::optional<double> ValueOf(const std::string& page, const std::string& series) {
    const size_t at = page.find("\n" + series + " ");
    if (at == std::string::npos) return std::nullopt;
    return std::stod(page.substr(at + series.size() + 2));
  }
  static std::string Lag(const std::string& unit, const std::string& topic) {
    return "garam_group_lag_" + unit + "{group=\"g\",topic=\"" + topic + "\",partition=\"0\"}";
  }

  const std::string kGroupsTopic{kOffsetsTopic};
  const std::vector<std::string> kTopics{"a", "b", "c"};
  TestCluster cluster_{3};
};

TEST_F(ClusterMetricsTest, TheCoordinatorKnowsTheLagOfPartitionsThatOthersLead) {
  Commit(1);
  const NodeId coordinator = cluster_.LeaderOf(kGroupsTopic);
  std::set<NodeId> leaders;
  for (const std::string& topic : kTopics) leaders.insert(cluster_.LeaderOf(topic));
  ASSERT_GT(leaders.size(), 1u) << "the test needs leaders on several brokers";
  for (int scrape = 0; scrape < 2; ++scrape) {  // The second scrape uses cached timestamps.
    const std::string page = Scrape(coordinator, Page::kOwn);
    for (const std::string& topic : kTopics) {
      EXPECT_EQ(ValueOf(page, Lag("records", topic)), 2);
      EXPECT_NEAR(ValueOf(page, Lag("seconds", topic)).value_or(0), 50, 5);
    }
    EXPECT_THAT(page, HasSubstr("garam_group_state{group=\"g\",state=\"Empty\"} 1\n"));
    EXPECT_THAT(page, HasSubstr("garam_group_members{group=\"g\"} 0\n"));
  }
  const NodeId other(coordinator.value() % 3 + 1);
  EXPECT_THAT(Scrape(other, Page::kOwn), Not(HasSubstr("group=\"g\"")));
}

TEST_F(ClusterMetricsTest, TheCoordinatorCountsCommits) {
  Commit(1);
  Commit(2);
  EXPECT_EQ(ValueOf(Scrape(cluster_.LeaderOf(kGroupsTopic), Page::kOwn),
                    "garam_group_offset_commits_total{group=\"g\"}"),
            2);
}

TEST_F(ClusterMetricsTest, LeadersTimeAppendsAndAllReplicasCountTheirBytes) {
  double timed = 0;
  for (int node = 1; node <= 3; ++node) {
    const std::string page = Scrape(NodeId(node), Page::kOwn);
    EXPECT_GT(ValueOf(page, "garam_log_append_bytes_total").value_or(0), 100);
    timed += ValueOf(page, "garam_raft_append_duration_seconds_count").value_or(0);
  }
  EXPECT_GE(timed, static_cast<double>(kTopics.size()));
}

TEST_F(ClusterMetricsTest, AGroupThatHasReadEverythingHasNoLag) {
  Commit(3);
  std::string page = Scrape(cluster_.LeaderOf(kGroupsTopic), Page::kOwn);
  EXPECT_EQ(ValueOf(page, Lag("records", "a")), 0);
  EXPECT_EQ(ValueOf(page, Lag("seconds", "a")), 0);
  Fill("a");
  page = Scrape(cluster_.LeaderOf(kGroupsTopic), Page::kOwn);
  EXPECT_EQ(ValueOf(page, Lag("records", "a")), 3);
  EXPECT_NEAR(ValueOf(page, Lag("seconds", "a")).value_or(0), 60, 5);
  Commit(100);  // Beyond the log end, as after a topic was recreated.
  page = Scrape(cluster_.LeaderOf(kGroupsTopic), Page::kOwn);
  EXPECT_EQ(ValueOf(page, Lag("records", "a")), 0);
}

TEST_F(ClusterMetricsTest, EveryBrokerReportsTheWholeCluster) {
  Commit(1);
  for (int node = 1; node <= 3; ++node) {
    const std::string page = Scrape(NodeId(node), Page::kCluster);
    EXPECT_EQ(ValueOf(page, "kafka_brokers"), 3);
    EXPECT_EQ(ValueOf(page, "garam_cluster_scrape_partial"), 0);
    for (const std::string& topic : kTopics) {
      const std::string where = "topic=\"" + topic + "\",partition=\"0\"}";
      EXPECT_EQ(ValueOf(page, "kafka_topic_partition_current_offset{" + where), 3);
      EXPECT_EQ(ValueOf(page, "kafka_topic_partition_in_sync_replica{" + where), 3);
      EXPECT_EQ(ValueOf(page, "kafka_consumergroup_lag{consumergroup=\"g\"," + where), 2);
      EXPECT_EQ(
          ValueOf(page, "kafka_consumergroup_lag_sum{consumergroup=\"g\",topic=\"" + topic + "\"}"),
          2);
    }
  }
}

TEST_F(ClusterMetricsTest, EveryBrokerReportsItsRoleInTheMetadataQuorum) {
  for (int node = 1; node <= 3; ++node) {
    const std::string page = Scrape(NodeId(node), Page::kOwn);
    const NodeId controller = cluster_.core(NodeId(node)).controller();
    EXPECT_EQ(ValueOf(page, "kafka_server_raftmetrics_current_leader"), controller.value());
    const std::string state = controller == NodeId(node) ? "leader" : "follower";
    const std::string series = "kafka_server_raftmetrics_current_state{current_state=\"";
    EXPECT_EQ(ValueOf(page, series + state + "\"}"), 1);
    EXPECT_GT(ValueOf(page, "kafka_server_raftmetrics_high_watermark").value_or(0), 0);
    EXPECT_TRUE(ValueOf(page, "kafka_server_raftmetrics_current_vote"));
  }
}

TEST_F(ClusterMetricsTest, TheClusterPageOmitsOnlyADeadBroker) {
  Commit(1);
  const NodeId dead = cluster_.LeaderOf("a");
  cluster_.Kill(dead);
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.LeaderOf("a") != kNoNode; }));
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.LeaderOf(kGroupsTopic) != kNoNode; }));
  const std::string page = Scrape(NodeId(dead.value() % 3 + 1), Page::kCluster);
  EXPECT_EQ(ValueOf(page, "garam_cluster_scrape_partial"), 1);
  EXPECT_EQ(ValueOf(page, "kafka_brokers"), 2);
  EXPECT_EQ(ValueOf(page, "kafka_topic_partition_current_offset{topic=\"a\",partition=\"0\"}"), 3);
}

TEST_F(ClusterMetricsTest, TheLastBrokerReportsLagAndCountsEveryPartition) {
  ASSERT_TRUE(cluster_.Move("c", {NodeId(1)}));
  Commit(1);
  cluster_.RunUntil([] { return false; }, 5000);
  cluster_.Kill(NodeId(1));
  cluster_.Kill(NodeId(2));
  cluster_.RunUntil([] { return false; }, 6000);
  const std::string own = Scrape(NodeId(3), Page::kOwn);
  EXPECT_EQ(ValueOf(own, Lag("records", "a")), 2);
  EXPECT_GT(ValueOf(own, Lag("seconds", "a")), 60);
  constexpr int kReadOnly = 52;  // Topics a and b, and the 50 partitions of the offsets.
  EXPECT_EQ(ValueOf(own, "garam_read_only_partitions"), kReadOnly);
  for (const char* const series :
       {"garam_leaderless_partitions", "garam_under_replicated_partitions",
        "kafka_server_replicamanager_underreplicatedpartitions",
        "kafka_server_replicamanager_underminisrpartitioncount"}) {
    EXPECT_EQ(ValueOf(own, series), kReadOnly + 1) << series;
  }
  const std::string all = Scrape(NodeId(3), Page::kCluster);
  EXPECT_EQ(ValueOf(all, R"(kafka_topic_partition_in_sync_replica{topic="a",partition="0"})"), 1);
  EXPECT_EQ(ValueOf(all, R"(kafka_consumergroup_lag_sum{consumergroup="g",topic="a"})"), 2);
  EXPECT_FALSE(ValueOf(all, R"(kafka_consumergroup_lag_sum{consumergroup="g",topic="c"})"));
}

TEST_F(ClusterMetricsTest, LagBeforeTheFirstCommitCountsFromTheLogStart) {
  ASSERT_TRUE(cluster_.DeleteRecords("b", Offset(2)));
  const NodeId coordinator = cluster_.LeaderOf(kGroupsTopic);
  bool joined = false;
  cluster_.PartitionOn(coordinator, kGroupsTopic)->WithGroups([&](GroupCoordinator& groups) {
    ConsumerHeartbeat join{.member_id = "m", .rebalance_timeout_ms = 1000, .topic_regex = "b"};
    join.topics = std::vector<std::string>{"a", "missing"};
    join.owned.emplace();
    groups.Heartbeat("g", join, [&](const auto& response) { joined = response.ok(); });
  });
  ASSERT_TRUE(cluster_.RunUntil([&] { return joined; }));
  const std::string page = Scrape(coordinator, Page::kOwn);
  EXPECT_EQ(ValueOf(page, Lag("records", "a")), 3);
  EXPECT_EQ(ValueOf(page, Lag("records", "b")), 1);
  EXPECT_NEAR(ValueOf(page, Lag("seconds", "b")).value_or(0), 40, 5);
  EXPECT_FALSE(ValueOf(page, Lag("records", "c")));
  const std::string all = Scrape(coordinator, Page::kCluster);
  EXPECT_EQ(ValueOf(all, R"(kafka_consumergroup_lag{consumergroup="g",topic="b",partition="0"})"),
            1);
  EXPECT_EQ(ValueOf(all, R"(kafka_consumergroup_lag_sum{consumergroup="g",topic="a"})"), 3);
}

}  // namespace
}  // namespace garam
