#include <gmock/gmock.h>

#include <algorithm>

#include "proto/kafka/alter_partition_reassignments.h"
#include "proto/kafka/describe_cluster.h"
#include "proto/kafka/describe_log_dirs.h"
#include "proto/kafka/elect_leaders.h"
#include "proto/kafka/list_partition_reassignments.h"
#include "tests/unit/cli/garam/garam_test.h"

namespace garam::cli {
namespace {

using client::FakeNetwork;
using kafka::ApiKey;
using testing::ElementsAre;
using testing::HasSubstr;

class GaramClusterTest : public GaramTest {
 protected:
  GaramClusterTest() {
    network_.handler = [this](const Request& request) { return Respond(request); };
  }

  FakeNetwork::Result Respond(const Request& request) {
    if (request.api == ApiKey::kDescribeCluster) {
      kafka::DescribeClusterResponse response;
      response.cluster_id = "the-id";
      response.controller_id = 3;
      response.cluster_authorized_operations = operations_;
      for (int32_t id = 1; id <= brokers_; ++id) {
        auto& broker = response.brokers.emplace_back();
        broker.broker_id = id;
        broker.host = "b" + std::to_string(id);
        broker.port = 9092;
        broker.is_fenced = id == down_;
      }
      return FakeNetwork::Reply(request, response);
    }
    if (request.api == ApiKey::kDescribeQuorum) {
      if (!request.As<kafka::DescribeQuorumRequest>().topics.empty())
        return ReplyQuorum(request, voters_);
      kafka::DescribeQuorumResponse response;
      response.error_message = brokers_problem_;
      return client::FakeNetwork::Reply(request, response);
    }
    if (request.api == ApiKey::kDescribeLogDirs) return ReplyLogDirs(request);
    if (request.api == ApiKey::kAlterPartitionReassignments) {
      const auto sent = request.As<kafka::AlterPartitionReassignmentsRequest>();
      kafka::AlterPartitionReassignmentsResponse response;
      if (!sent.allow_replication_factor_change && std::exchange(factor_has_changed_, false)) {
        network_.topics[0].partitions[0].replica_nodes = {1, 3};
        response.responses.emplace_back().partitions.emplace_back().error_code =
            kafka::ErrorCode::kInvalidReplicationFactor;
        return FakeNetwork::Reply(request, response);
      }
      for (const auto& topic : sent.topics) {
        for (const auto& partition : topic.partitions) {
          moved_.push_back(*partition.replicas);
          if (moves_are_cancelled_) continue;
          auto& shown = *std::ranges::find_if(
              network_.topics, [&](const auto& each) { return each.name == topic.name; });
          shown.partitions[static_cast<size_t>(partition.partition_index)].replica_nodes =
              *partition.replicas;
        }
        response.responses.emplace_back().partitions.resize(topic.partitions.size());
      }
      return FakeNetwork::Reply(request, response);
    }
    if (request.api == ApiKey::kListPartitionReassignments) {
      kafka::ListPartitionReassignmentsResponse response;
      if (!moved_.empty() && polls_ > 0) {
        --polls_;
        response.topics.emplace_back().name = moving_topic_;
        auto& move = response.topics.back().partitions.emplace_back();
        move.adding_replicas = adding_;
        move.removing_replicas = removing_;
        move.replicas = network_.topics[0].partitions[0].replica_nodes;
      }
      return FakeNetwork::Reply(request, response);
    }
    kafka::ElectLeadersResponse response;
    auto& topic = response.replica_election_results.emplace_back();
    topic.topic = "orders";
    topic.partition_result.resize(3);
    topic.partition_result[1].error_code = kafka::ErrorCode::kElectionNotNeeded;
    topic.partition_result[2].partition_id = 2;
    topic.partition_result[2].error_code = election_error_;
    return FakeNetwork::Reply(request, response);
  }

  // Reports the partitions of "orders" with the sizes that `mebibytes_` has for the broker.
  FakeNetwork::Result ReplyLogDirs(const Request& request) {
    kafka::DescribeLogDirsResponse response;
    response.error_code = log_dirs_error_;
    auto& topic = response.results.emplace_back().topics.emplace_back();
    topic.name = "orders";
    for (const int64_t size : mebibytes_[request.to.host]) {
      auto& partition = topic.partitions.emplace_back();
      partition.partition_index = static_cast<int32_t>(topic.partitions.size()) - 1;
      partition.partition_size = size << 20;
    }
    return FakeNetwork::Reply(request, response);
  }

  // Broker 1 has partitions of 3, 1 and 2 GiB, and broker 2 an empty one. Broker 3 has none.
  void AddSkewedTopic() {
    AddTopic("orders", {1, 1, 1, 2});
    for (auto& each : network_.topics[0].partitions) each.replica_nodes = {each.leader_id};
    mebibytes_["b1"] = {3072, 1024, 2048};
  }

  std::map<std::string, std::vector<int64_t>> mebibytes_;
  kafka::ErrorCode log_dirs_error_ = kafka::ErrorCode::kNone;
  int32_t brokers_ = 3;
  int32_t voters_ = 3;
  std::string brokers_problem_;
  int32_t down_ = 0;
  bool factor_has_changed_ = false;  // After the next plan.
  bool moves_are_cancelled_ = false;
  int32_t operations_ = 0;
  std::string moving_topic_ = "orders";
  std::vector<int32_t> adding_{4};
  std::vector<int32_t> removing_;
  int polls_ = 3;  // The number of polls that still report a reassignment.
  kafka::ErrorCode election_error_ = kafka::ErrorCode::kNone;
  std::vector<std::vector<int32_t>> moved_;
};

TEST_F(GaramClusterTest, StatusCountsProblems) {
  AddTopic("orders", {1, -1, 2});
  down_ = 2;
  EXPECT_EQ(Run("cluster status"), 0) << err_.str();
  EXPECT_THAT(out_.str(), HasSubstr("Cluster           the-id\n"
                                    "Brokers up        1, 3\n"
                                    "Brokers down      2\n"
                                    "Controller        3\n"));
  EXPECT_EQ(Run("cluster status --json"), 0);
  EXPECT_THAT(out_.str(),
              HasSubstr(R"("brokers_down":[2],"controller":3,"topics":1,"partitions":3,)"
                        R"("leaderless":1,"under_replicated":1,"moving":0,"read_only":0})"));
}

TEST_F(GaramClusterTest, AControllerThatDoesNotRespondIsNotNamed) {
  controller_ = -1;
  EXPECT_EQ(Run("cluster status"), 0);
  EXPECT_THAT(out_.str(), HasSubstr("Controller        none\n"));
  EXPECT_THAT(err_.str(), HasSubstr("warning: no controller responds"));
  EXPECT_LE(network_.now, client::Time{} + std::chrono::seconds(3));
  EXPECT_EQ(Run("cluster status --json"), 0);
  EXPECT_THAT(out_.str(), HasSubstr(R"("controller":null)"));
  EXPECT_EQ(Run("cluster brokers"), 0);
  EXPECT_THAT(out_.str(), testing::Not(HasSubstr("yes")));
}

TEST_F(GaramClusterTest, BrokersShowLeaderAndReplicaCounts) {
  AddTopic("orders", {1, 1, 2});
  EXPECT_EQ(Run("cluster brokers"), 0) << err_.str();
  EXPECT_EQ(out_.str(),
            "BROKER  ADDRESS  RACK  STATE  CONTROLLER  LEADS  REPLICAS\n"
            "     1  b1:9092  -     up     no              2         3\n"
            "     2  b2:9092  -     up     no              1         3\n"
            "     3  b3:9092  -     up     yes             0         3\n");
}

TEST_F(GaramClusterTest, DrainNamesAFaultThatItMayBeWaitingForOnce) {
  brokers_ = 4;
  polls_ = 50;
  brokers_problem_ = "broker 4: its disk is full (/data)";
  AddTopic("orders", {1});
  EXPECT_EQ(Run("cluster drain 3"), 0) << err_.str();
  EXPECT_THAT(err_.str(), HasSubstr("waiting for a fault: " + brokers_problem_));
  EXPECT_EQ(err_.str().find("note:"), err_.str().rfind("note:"));
}

TEST_F(GaramClusterTest, DrainPlansAgainIfAReplicationFactorHasChanged) {
  brokers_ = 4;
  factor_has_changed_ = true;
  AddTopic("orders", {1});
  EXPECT_EQ(Run("cluster drain 3"), 0) << err_.str();
  EXPECT_THAT(moved_, ElementsAre(testing::SizeIs(2)));
}

TEST_F(GaramClusterTest, APlanFailsIfARestorationCouldUndoIt) {
  brokers_ = 4;
  AddTopic("orders", {1});
  for (const char* command : {"cluster drain 4", "cluster reassign --by-count --to 1,2,3",
                              "cluster reassign --by-count --replicas 3"}) {
    network_.read_only.restorations = {{"orders", 0, 4}};
    EXPECT_EQ(Run(command), 1) << command;
    EXPECT_THAT(err_.str(), HasSubstr("orders-0 is being restored to 4 replicas"));
    network_.read_only.restorations = {{"orders", 0, 3}};  // Its last replica is being copied.
    EXPECT_EQ(Run(command), 0) << err_.str();
  }
}

TEST_F(GaramClusterTest, APlanCannotKeepAReplicaThatARecoveryWillRemove) {
  AddTopic("orders", {1});
  network_.read_only.restorations = {{"orders", 0, 2}};
  EXPECT_EQ(Run("cluster reassign --by-count --replicas 3"), 1);
  EXPECT_THAT(err_.str(), HasSubstr("so it loses one"));
  EXPECT_EQ(Run("cluster reassign --by-count --replicas 2"), 0) << err_.str();
}

TEST_F(GaramClusterTest, ARestorationAllowsThePlansThatItCannotUndo) {
  brokers_ = down_ = 4;
  AddTopic("orders", {1});
  AddTopic("other", {2});
  network_.read_only.restorations = {{"orders", 0, 4}};
  for (const char* command :
       {"cluster drain 4", "cluster reassign", "cluster reassign other --replicas 3",
        "cluster reassign --replicas 2 --to 1,2"}) {
    EXPECT_EQ(Run(command), 0) << command << err_.str();
  }
}

TEST_F(GaramClusterTest, DrainWaitsForAllMoves) {
  brokers_ = 4;
  AddTopic("orders", {1});
  EXPECT_EQ(Run("cluster drain 3"), 0) << err_.str();
  EXPECT_THAT(moved_, ElementsAre(ElementsAre(1, 2, 4)));
  EXPECT_EQ(polls_, 0);
  EXPECT_EQ(out_.str(), "1 partition moved. Broker 3 has no replicas left.\n");
  EXPECT_EQ(err_.str(),
            "0 of 1 partitions have moved\n"
            "hint: To remove broker 3 from the cluster, stop it and run `kafka-cluster unregister "
            "--bootstrap-server b1:9092 --id 3`.\n");
}

TEST_F(GaramClusterTest, ACancelledMoveIsAFailure) {
  brokers_ = 4;
  AddTopic("orders", {1});
  moves_are_cancelled_ = true;
  for (const char* command : {"cluster drain 3", "cluster reassign --replicas 2 --by-count"}) {
    EXPECT_EQ(Run(command), 1) << command;
    EXPECT_THAT(err_.str(), HasSubstr("1 partition did not move, such as orders-0"));
  }
}

TEST_F(GaramClusterTest, ACancelledEarlierMoveToFewerReplicasIsAFailure) {
  AddTopic("orders", {1});
  moves_are_cancelled_ = true;
  ASSERT_EQ(Run("cluster reassign --by-count --replicas 2 --to 1,2 --no-wait"), 0);
  adding_ = {};
  removing_ = {3};
  EXPECT_EQ(Run("cluster reassign --by-count --to 1,2"), 1);
  EXPECT_THAT(err_.str(), HasSubstr("1 partition did not move, such as orders-0"));
  polls_ = 3;
  network_.read_only.restorations = {{"orders", 0, 2}};  // The move removes a surplus replica.
  EXPECT_EQ(Run("cluster reassign --by-count --to 1,2"), 1);
  EXPECT_THAT(err_.str(), HasSubstr("1 partition did not move, such as orders-0"));
  polls_ = 3;
  network_.read_only.restorations = {{"orders", 0, 3}};  // The controller adds broker 3 again.
  EXPECT_EQ(Run("cluster reassign --by-count"), 0) << err_.str();
  polls_ = 3;
  network_.read_only.restorations = {};
  moves_are_cancelled_ = false;
  EXPECT_EQ(Run("cluster reassign --by-count --to 1,3"), 0) << err_.str();
}

TEST_F(GaramClusterTest, AnInternalTopicMayKeepOnlyReplicasThatAControllerCouldHaveAdded) {
  AddTopic("__consumer_offsets", {1});
  moves_are_cancelled_ = true;
  EXPECT_EQ(Run("cluster reassign --by-count --replicas 1"), 0) << err_.str();
  EXPECT_THAT(err_.str(),
              HasSubstr("more replicas than planned in 1 partition of internal topics"));
  // A controller adds no second replica.
  network_.topics[0].partitions[0].replica_nodes = {1, 2};
  EXPECT_EQ(Run("cluster reassign --by-count --replicas 1"), 1);
  EXPECT_THAT(err_.str(), HasSubstr("1 partition did not move, such as __consumer_offsets-0"));
  moves_are_cancelled_ = false;
  EXPECT_EQ(Run("cluster reassign --by-count --replicas 1"), 0);
  EXPECT_THAT(err_.str(), testing::Not(HasSubstr("than planned")));
}

TEST_F(GaramClusterTest, ARepeatedReassignmentWaitsForTheMovesInProgress) {
  brokers_ = 4;
  AddTopic("orders", {1});
  ASSERT_EQ(Run("cluster reassign --to 2,3,4 --by-count --no-wait"), 0);
  ASSERT_EQ(moved_.size(), 1U);
  EXPECT_EQ(Run("cluster reassign --to 2,3,4 --by-count"), 0);
  EXPECT_EQ(moved_.size(), 1U);
  EXPECT_EQ(polls_, 0);
  EXPECT_THAT(out_.str(), HasSubstr("1 partition moved"));
}

TEST_F(GaramClusterTest, ADryRunMovesNothing) {
  brokers_ = 4;
  AddTopic("orders", {1});
  EXPECT_EQ(Run("cluster drain 3 --dry-run"), 0) << err_.str();
  EXPECT_EQ(out_.str(),
            "TOPIC   PARTITION  REPLICAS  NEW-REPLICAS\n"
            "orders          0  1,2,3     1,2,4\n");
  EXPECT_TRUE(moved_.empty());
  EXPECT_EQ(err_.str(), "");
}

TEST_F(GaramClusterTest, DrainNeedsEnoughOtherBrokers) {
  AddTopic("orders", {1});
  EXPECT_EQ(Run("cluster drain 3"), 1);
  EXPECT_THAT(err_.str(), HasSubstr("error: partition 0 of topic orders needs 3 brokers"));
  EXPECT_EQ(Run("cluster drain 9"), 1);
  EXPECT_THAT(err_.str(), HasSubstr("error: broker '9' does not exist"));
}

TEST_F(GaramClusterTest, ReassignChangesTheNumberOfReplicas) {
  AddTopic("orders", {1});
  AddTopic("events", {1});
  EXPECT_EQ(Run("cluster reassign orders --replicas 1 --no-wait"), 0) << err_.str();
  EXPECT_THAT(moved_, ElementsAre(testing::SizeIs(1)));
  EXPECT_EQ(polls_, 3);
  EXPECT_THAT(out_.str(), HasSubstr("1 partition to move;"));
}

TEST_F(GaramClusterTest, ADryRunOfReassignShowsTheBytes) {
  AddSkewedTopic();
  EXPECT_EQ(Run("cluster reassign --dry-run"), 0) << err_.str();
  EXPECT_EQ(out_.str(),
            "TOPIC   PARTITION  REPLICAS  NEW-REPLICAS\n"
            "orders          1  1         3\n"
            "orders          2  1         2\n");
  EXPECT_EQ(err_.str(),
            "\n"
            "BROKER  REPLICAS  NEW-REPLICAS  SIZE     NEW-SIZE\n"
            "     1         3             1  6.0 GiB  3.0 GiB\n"
            "     2         1             2  0 B      2.0 GiB\n"
            "     3         0             1  0 B      1.0 GiB\n"
            "\n"
            "3.0 GiB to copy, in 2 replicas.\n");
  EXPECT_EQ(Run("cluster reassign --dry-run --json"), 0);
  EXPECT_THAT(out_.str(), testing::StartsWith(R"([{"topic":"orders","partition":1,"replicas":[1],)"
                                              R"("new_replicas":[3],"bytes":1073741824},)"));
  EXPECT_EQ(err_.str(), "");
  EXPECT_TRUE(moved_.empty());
}

TEST_F(GaramClusterTest, APartitionHasTheSizeOfItsLargestReplica) {
  AddTopic("orders", {1});
  mebibytes_ = {{"b1", {2}}, {"b2", {7}}, {"b3", {-1}}};
  EXPECT_EQ(Run("cluster reassign --dry-run"), 0) << err_.str();
  EXPECT_EQ(out_.str(), "");
  EXPECT_THAT(err_.str(), testing::StartsWith("No partitions need to move.\n"));
  EXPECT_THAT(err_.str(), HasSubstr("     3         1             1  7.0 MiB  7.0 MiB\n"));
}

TEST_F(GaramClusterTest, ReassignDoesNotAskABrokerThatIsDown) {
  AddSkewedTopic();
  down_ = 2;
  network_.down = {"b2"};
  EXPECT_EQ(Run("cluster reassign --no-wait"), 0) << err_.str();
  EXPECT_THAT(moved_, ElementsAre(ElementsAre(3), ElementsAre(3)));
  EXPECT_EQ(err_.str(), "note: Broker 2 is down, so no replicas move to it.\n");
}

TEST_F(GaramClusterTest, ReassignMovesNothingIfARunningBrokerDoesNotRespond) {
  AddSkewedTopic();
  network_.silent = {"b2"};
  EXPECT_EQ(Run("cluster reassign"), 1);
  EXPECT_THAT(err_.str(), HasSubstr("error: cannot read the partition sizes from broker 2"));
  EXPECT_THAT(err_.str(), HasSubstr("--by-count"));
  EXPECT_TRUE(moved_.empty());
}

TEST_F(GaramClusterTest, WithoutTheRightToReadSizesOnlyByCountMovesReplicas) {
  AddSkewedTopic();
  log_dirs_error_ = kafka::ErrorCode::kClusterAuthorizationFailed;
  EXPECT_EQ(Run("cluster reassign"), 1);
  EXPECT_THAT(err_.str(), HasSubstr("garam acl allow USER describe cluster"));
  EXPECT_TRUE(moved_.empty());
  EXPECT_EQ(Run("cluster reassign --by-count --dry-run --json"), 0) << err_.str();
  EXPECT_EQ(out_.str(), R"([{"topic":"orders","partition":0,"replicas":[1],"new_replicas":[3]}])"
                        "\n");
}

TEST_F(GaramClusterTest, ElectListsFailedPartitions) {
  AddTopic("orders", {1, 2, 3});
  EXPECT_EQ(Run("cluster elect orders"), 0) << err_.str();
  EXPECT_EQ(out_.str(), "2 partitions have a new leader.\n");
  election_error_ = kafka::ErrorCode::kPreferredLeaderNotAvailable;
  EXPECT_EQ(Run("cluster elect"), 1);
  EXPECT_EQ(out_.str(),
            "1 partition has a new leader.\n"
            "TOPIC   PARTITION  REASON\n"
            "orders          2  The preferred leader was not available.\n");
}

TEST_F(GaramClusterTest, HealthIsTheExitCode) {
  AddTopic("orders", {1});
  network_.topics[0].partitions[0].isr_nodes = {1, 2, 3};
  EXPECT_EQ(Run("health"), 0) << err_.str();
  EXPECT_EQ(out_.str(), "healthy: 3 brokers, 1 partition\n");
  down_ = 2;
  network_.topics[0].partitions[0].leader_id = -1;
  EXPECT_EQ(Run("health"), 1);
  EXPECT_EQ(out_.str(),
            "unhealthy: broker 2 is down\n"
            "           1 partition without a leader, unavailable for reads and writes\n");
  EXPECT_EQ(Run("health --json"), 1);
  EXPECT_THAT(out_.str(), HasSubstr(R"({"healthy":false,"problems":["broker 2 is down",)"));
}

TEST_F(GaramClusterTest, ReadOnlyPartitionsAreReportedWithoutWaitingForAController) {
  AddTopic("orders", {1, 1});
  controller_ = -1;
  network_.read_only.unavailable_brokers = {2, 3};
  network_.read_only.topics.push_back({"orders", {0, 1}});
  EXPECT_EQ(Run("health"), 1);
  EXPECT_EQ(out_.str(),
            "unhealthy: read-only: brokers 2 and 3 are down\n"
            "           2 partitions without a majority, available only for reads: start the "
            "missing brokers, or if their data is lost, run `garam cluster recover --lost 2,3`\n"
            "           1 under-replicated partition\n");
  EXPECT_EQ(network_.now, client::Time{});
  EXPECT_EQ(Run("topic list"), 0);
  EXPECT_EQ(out_.str(),
            "TOPIC   PARTITIONS  REPLICAS  LEADERLESS  UNDER-REPLICATED  READ-ONLY\n"
            "orders           2         3           2                 1          2\n");
}

TEST_F(GaramClusterTest, HealthReportsAMissingController) {
  controller_ = -1;
  EXPECT_EQ(Run("health"), 1);
  EXPECT_THAT(out_.str(), HasSubstr("unhealthy: no controller responds"));
  EXPECT_LE(network_.now, client::Time{} + std::chrono::seconds(3));
}

TEST_F(GaramClusterTest, HealthReportsASecondClusterBesideOtherProblems) {
  brokers_problem_ = "two clusters";
  controller_ = -1;
  EXPECT_EQ(Run("health"), 1);
  EXPECT_THAT(out_.str(), HasSubstr("two clusters"));
  down_ = 2;
  EXPECT_EQ(Run("health"), 1);
  EXPECT_EQ(out_.str(),
            "unhealthy: broker 2 is down\n"
            "           no controller responds: start a majority of the metadata voters, or if "
            "their data is lost, read the brokers' logs and run `garam cluster recover`\n"
            "           two clusters\n");
}

TEST_F(GaramClusterTest, HealthReportsAVoterThatHasNotJoined) {
  brokers_ = 2;
  EXPECT_EQ(Run("health"), 1);
  EXPECT_EQ(out_.str(), "unhealthy: broker 3 has not joined the cluster yet\n");
  brokers_ = 4;
  EXPECT_EQ(Run("health"), 0) << out_.str();
}

TEST_F(GaramClusterTest, HealthCountsABrokerThatJoinsDuringTheCheck) {
  network_.handler = [this](const Request& request) {
    if (request.api == ApiKey::kDescribeQuorum) brokers_ = 4;
    return Respond(request);
  };
  EXPECT_EQ(Run("health"), 0);
  EXPECT_THAT(out_.str(), HasSubstr("healthy: 4 brokers"));
}

TEST_F(GaramClusterTest, HealthWaitsForUnreachableBrokers) {
  network_.down = {"b1"};
  EXPECT_EQ(Run("health --wait 5"), 1);
  EXPECT_THAT(err_.str(), HasSubstr("error: cannot connect to a broker at b1:9092"));
  EXPECT_GE(network_.now, client::Time{} + std::chrono::seconds(4));
  EXPECT_LE(network_.now, client::Time{} + std::chrono::seconds(5));
}

TEST_F(GaramClusterTest, AReplicaThatIsBeingAddedFailsHealthButIsNotMissing) {
  AddTopic("orders", {1});
  network_.topics[0].partitions[0].isr_nodes = {1, 2, 3};
  network_.topics[0].partitions[0].replica_nodes = moved_.emplace_back(std::vector{1, 2, 3, 4});
  EXPECT_EQ(Run("health"), 1) << "a user who may not list reassignments cannot tell";
  operations_ = -1;
  EXPECT_EQ(Run("health"), 1);
  EXPECT_THAT(out_.str(), HasSubstr("unhealthy: replicas are being added to 1 partition\n"));
  EXPECT_EQ(Run("topic list --json"), 0);
  EXPECT_THAT(out_.str(), HasSubstr(R"("replicas":3,"leaderless":0,"under_replicated":0)"));
}

TEST_F(GaramClusterTest, TheControllerListsTheMovesIfOtherBrokersRefuse) {
  AddTopic("orders", {1});
  network_.topics[0].partitions[0].isr_nodes = {1, 2, 3};
  network_.topics[0].partitions[0].replica_nodes = moved_.emplace_back(std::vector{1, 2, 3, 4});
  operations_ = -1;
  network_.handler = [this](const Request& request) {
    if (request.api != ApiKey::kListPartitionReassignments || request.to.host == "b3") {
      return Respond(request);
    }
    kafka::ListPartitionReassignmentsResponse response;
    response.error_code = kafka::ErrorCode::kNotController;
    return FakeNetwork::Reply(request, response);
  };
  EXPECT_EQ(Run("topic list --json"), 0) << err_.str();
  EXPECT_THAT(out_.str(), HasSubstr(R"("replicas":3,"leaderless":0,"under_replicated":0)"));
}

TEST_F(GaramClusterTest, HealthFailsWhileAnInternalTopicGainsReplicas) {
  moving_topic_ = "__consumer_offsets";
  AddTopic(moving_topic_, {2});
  network_.topics[0].partitions[0].replica_nodes = moved_.emplace_back(std::vector{2, 4});
  operations_ = -1;
  EXPECT_EQ(Run("health"), 1);
  EXPECT_EQ(out_.str(), "unhealthy: replicas are being added to 1 partition\n");
}

TEST_F(GaramClusterTest, TheHistoryOfDeadLettersIsListedAsInternal) {
  AddTopic("__garam_dead_letters", {1});
  network_.topics[0].is_internal = false;
  EXPECT_EQ(Run("topic list --json"), 0);
  EXPECT_EQ(out_.str(), "[]\n");
}

}  // namespace
}  // namespace garam::cli
