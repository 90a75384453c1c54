#include <gmock/gmock.h>

#include <algorithm>
#include <map>
#include <optional>

#include "cli/garam/cluster/recover_offsets.h"
#include "cli/garam/cluster/recover_plan.h"
#include "cli/garam/cluster/recover_transactions.h"
#include "client/requests/truncation.h"
#include "proto/kafka/describe_last_commit.h"
#include "proto/kafka/list_groups.h"
#include "proto/kafka/list_offsets.h"
#include "proto/kafka/list_transactions.h"
#include "proto/kafka/offset_commit.h"
#include "proto/kafka/offset_fetch.h"
#include "proto/kafka/offset_for_leader_epoch.h"
#include "raft/limits.h"
#include "tests/unit/cli/garam/garam_test.h"

namespace garam::cli {
namespace {

using client::FakeNetwork;
using kafka::ApiKey;
using testing::ElementsAre;
using testing::HasSubstr;

void AddPlanned(RecoveryPlan& plan, const std::string& topic, int32_t index, int32_t survivor) {
  auto& partition = plan.partitions.emplace_back();
  partition.topic = topic;
  partition.partition_index = index;
  partition.survivor = survivor;
  partition.end_offset = survivor < 0 ? 0 : 70;
}

admin::Transaction CoordinatedAs(const std::string& state, int16_t epoch, bool has_partition) {
  admin::Transaction transaction;
  transaction.transactional_id = "payer";
  transaction.transaction_state = state;
  transaction.producer_id = 7;
  transaction.producer_epoch = epoch;
  if (has_partition) transaction.topics.push_back({"orders", {0}});
  return transaction;
}

admin::ProducerState ProducerWithOpenTransaction() {
  admin::ProducerState producer;
  producer.producer_id = 7;
  producer.producer_epoch = 4;
  producer.current_txn_start_offset = 60;
  return producer;
}

TEST(RecoveryPlanTest, TenThousandPartitionsFitOnAPageWithTheWorstFirst) {
  RecoveryPlan plan;
  for (int32_t i = 0; i < 50; ++i) AddPlanned(plan, "__consumer_offsets", i, 1);
  for (int32_t i = 0; i < 10'000; ++i) AddPlanned(plan, "t" + std::to_string(i / 10), i % 10, 1);
  AddPlanned(plan, "zero", 0, -1);
  const std::string text = RecoveryPlanText(plan, false, Terminal());
  EXPECT_LT(std::ranges::count(text, '\n'), 60);
  EXPECT_THAT(text, HasSubstr("NO-SURVIVOR\nzero "));
  EXPECT_THAT(text, HasSubstr("LOSS\nzero "));
  EXPECT_THAT(text, HasSubstr("... and 9981 more partitions; --json lists all."));
  EXPECT_THAT(text, HasSubstr("No survivor (1 partition): these partitions stay offline."));
  EXPECT_EQ(RecoveryPlanJson(plan).at("partitions").as_array().size(), 10'051U);
}

TEST(TransactionVerdictTest, OnlyTheCoordinatorsOwnOpenTransactionIsLeft) {
  const auto judge = [](std::optional<admin::Transaction> coordinated) {
    return JudgeTransaction({{"orders", 0}, ProducerWithOpenTransaction(), std::move(coordinated)});
  };
  EXPECT_EQ(judge(CoordinatedAs("Ongoing", 4, true)), TransactionVerdict::kLeave);
  EXPECT_EQ(judge(CoordinatedAs("PrepareCommit", 5, true)), TransactionVerdict::kWait);
  EXPECT_EQ(judge(std::nullopt), TransactionVerdict::kAbort);
  EXPECT_EQ(judge(CoordinatedAs("Ongoing", 4, false)), TransactionVerdict::kAbort);
  EXPECT_EQ(judge(CoordinatedAs("Ongoing", 3, true)), TransactionVerdict::kAbort);
  EXPECT_EQ(judge(CoordinatedAs("Ongoing", 5, true)), TransactionVerdict::kAbort);
  EXPECT_EQ(judge(CoordinatedAs("CompleteCommit", 5, false)), TransactionVerdict::kAbort);
}

TEST(OffsetBeyondEndTest, TheResetCommandQuotesTheGroup) {
  const OffsetBeyondEnd offset{"-a'b;\x1b", {"orders", 2}, 9, 5};
  EXPECT_EQ(offset.ResetCommand(), R"(garam group reset --to 5 -- $'-a\x27b\x3b\x1b' orders:2)");
}

TEST(EpochStepTest, CommandsAndBrokersAgreeOnALoss) {
  for (int32_t step = 0; step < 2 * raft::kLosslessRecoveryTermStep; ++step) {
    ASSERT_EQ(client::MayBeTruncatedBetween(1, 1 + step),
              raft::LossBetween(Term(1), Term(1 + step)))
        << step;
  }
}

// Partition orders-0 has a leader with epoch 9, and its log ends at offset 80.
class GaramRecoverTest : public GaramTest {
 protected:
  GaramRecoverTest() {
    AddTopic("orders", {1});
    network_.topics[0].partitions[0].leader_epoch = 9;
    plan_.fenced_brokers = {2, 3};
    plan_.metadata_survivor = 1;
    AddPlanned(plan_, "orders", 0, 1);
    network_.handler = [this](const Request& request) { return Respond(request); };
  }

  FakeNetwork::Result Respond(const Request& request) {
    if (request.api == ApiKey::kFindCoordinator) return FakeNetwork::ReplyCoordinator(request, 1);
    if (request.api == ApiKey::kRecoverCluster) {
      executed_.push_back(request.As<kafka::RecoverClusterRequest>().execute);
      RecoveryPlan response = plan_;
      if (unready_ > 0) {
        --unready_;
        response.error_code = kafka::ErrorCode::kLeaderNotAvailable;
      }
      return FakeNetwork::Reply(request, response);
    }
    if (request.api == ApiKey::kListGroups) {
      kafka::ListGroupsResponse response;
      if (request.to.host == "b1") response.groups.emplace_back().group_id = "billing";
      return FakeNetwork::Reply(request, response);
    }
    if (request.api == ApiKey::kOffsetFetch) {
      kafka::OffsetFetchResponse response;
      auto& topic = response.groups.emplace_back().topics.emplace_back();
      topic.name = "orders";
      topic.partitions.emplace_back().committed_offset = committed_;
      topic.partitions.back().committed_leader_epoch = committed_epoch_;
      // A broker reports a pending first offset only if the request names its partition.
      const auto asked = request.As<kafka::OffsetFetchRequest>();
      if (is_pending_ && asked.require_stable && asked.groups[0].topics.has_value()) {
        topic.partitions.back().error_code = kafka::ErrorCode::kUnstableOffsetCommit;
      }
      return FakeNetwork::Reply(request, response);
    }
    if (request.api == ApiKey::kOffsetCommit) {
      kafka::OffsetCommitResponse response;
      response.topics.emplace_back().partitions.emplace_back().error_code = commit_error_;
      reset_to_ = request.As<kafka::OffsetCommitRequest>().topics[0].partitions[0].committed_offset;
      return FakeNetwork::Reply(request, response);
    }
    if (request.api == ApiKey::kOffsetForLeaderEpoch) return RespondAboutEpoch(request);
    if (request.api != ApiKey::kListOffsets) return RespondAboutTransactions(request);
    kafka::ListOffsetsResponse response;
    response.topics.emplace_back().name = "orders";
    response.topics.back().partitions.emplace_back().offset = 80;
    return FakeNetwork::Reply(request, response);
  }

  FakeNetwork::Result RespondAboutEpoch(const Request& request) {
    const int32_t asked =
        request.As<kafka::OffsetForLeaderEpochRequest>().topics[0].partitions[0].leader_epoch;
    kafka::OffsetForLeaderEpochResponse response;
    auto& found = response.topics.emplace_back().partitions.emplace_back();
    found.leader_epoch = asked;
    found.end_offset = 10;  // The log start offset.
    for (const auto& [epoch, end] : epoch_ends_) {
      if (epoch > asked) break;
      found.leader_epoch = epoch;
      found.end_offset = end;
    }
    return FakeNetwork::Reply(request, response);
  }

  FakeNetwork::Result RespondAboutTransactions(const Request& request) {
    if (request.api == ApiKey::kDescribeProducers) {
      kafka::DescribeProducersResponse response;
      response.topics.emplace_back().name = "orders";
      auto& partition = response.topics.back().partitions.emplace_back();
      if (open_searches_-- > 0) partition.active_producers = {ProducerWithOpenTransaction()};
      return FakeNetwork::Reply(request, response);
    }
    if (request.api == ApiKey::kListTransactions) {
      kafka::ListTransactionsResponse response;
      response.transaction_states.push_back({"payer", 7, "CompleteCommit"});
      return FakeNetwork::Reply(request, response);
    }
    if (request.api == ApiKey::kDescribeTransactions) {
      kafka::DescribeTransactionsResponse response;
      response.transaction_states.push_back(CoordinatedAs("CompleteCommit", 5, false));
      return FakeNetwork::Reply(request, response);
    }
    if (request.api == ApiKey::kDescribeLastCommit) {
      kafka::DescribeLastCommitResponse response;
      response.producer_id = 7;
      response.producer_epoch = last_commit_epoch_;
      return FakeNetwork::Reply(request, response);
    }
    markers_.push_back(request.As<kafka::WriteTxnMarkersRequest>().markers[0].transaction_result);
    kafka::WriteTxnMarkersResponse response;
    response.markers.emplace_back().topics.emplace_back().partitions.emplace_back();
    return FakeNetwork::Reply(request, response);
  }

  RecoveryPlan plan_;
  std::map<int32_t, int64_t> epoch_ends_{{3, 30}, {9, 70}};
  int unready_ = 0;
  bool is_pending_ = false;
  kafka::ErrorCode commit_error_ = kafka::ErrorCode::kNone;
  int64_t reset_to_ = -1;
  int64_t committed_ = 70;
  int32_t committed_epoch_ = -1;
  int open_searches_ = 0;  // The number of searches that still find an open transaction.
  int16_t last_commit_epoch_ = -1;
  std::vector<bool> executed_;
  std::vector<bool> markers_;
};

TEST_F(GaramRecoverTest, WithoutYesItWaitsForThePlanAndChangesNothing) {
  unready_ = 2;
  EXPECT_EQ(Run("cluster recover --lost 2,3"), 0) << err_.str();
  EXPECT_THAT(executed_, ElementsAre(false, false, false));
  EXPECT_THAT(out_.str(), HasSubstr("TOPIC   PARTITION  SURVIVOR  END-OFFSET  LOSS\n"
                                    "orders          0         1          70  possible\n"));
  EXPECT_THAT(out_.str(), HasSubstr("min.insync.replicas"));
  EXPECT_THAT(out_.str(), HasSubstr("rules out a rollback"));
  EXPECT_THAT(out_.str(), HasSubstr("Add --yes"));
}

TEST_F(GaramRecoverTest, RejectsAnInvalidBrokerId) {
  EXPECT_EQ(Run("cluster recover --lost 2,x --yes"), 1);
  EXPECT_THAT(err_.str(), HasSubstr("'x' is not a broker ID"));
  EXPECT_TRUE(executed_.empty());
}

TEST_F(GaramRecoverTest, APartitionThatStaysOfflineIsAFailure) {
  AddPlanned(plan_, "gone", 0, -1);
  EXPECT_EQ(Run("cluster recover --lost 2,3 --yes --json"), 1);
  EXPECT_THAT(out_.str(), HasSubstr(R"("executed":true,"offline":[{"topic":"gone",)"));
  EXPECT_EQ(Run("cluster recover --lost 2,3 --yes --allow-empty"), 0) << err_.str();
}

TEST_F(GaramRecoverTest, ReportsOffsetsBeyondTheRecoveredEndAlthoughTheLogHasGrown) {
  EXPECT_EQ(Run("cluster recover --lost 2,3 --yes"), 0) << err_.str();
  EXPECT_THAT(out_.str(), HasSubstr("No committed offset is beyond"));
  committed_ = 75;
  EXPECT_EQ(Run("cluster recover --lost 2,3 --yes"), 0);
  EXPECT_EQ(reset_to_, 70);
  commit_error_ = kafka::ErrorCode::kUnknownMemberId;
  EXPECT_EQ(Run("cluster recover --lost 2,3 --yes"), 1);
  EXPECT_THAT(out_.str(), HasSubstr("garam group reset --to 70 billing orders:0"));
  commit_error_ = kafka::ErrorCode::kGroupAuthorizationFailed;
  EXPECT_EQ(Run("cluster recover --lost 2,3 --yes"), 1);
  EXPECT_THAT(out_.str(), HasSubstr("The reset failed: Group authorization failed"));
  committed_epoch_ = 9;
  EXPECT_EQ(Run("cluster recover --lost 2,3 --yes"), 0);
  EXPECT_THAT(out_.str(), HasSubstr("No committed offset is beyond"));
}

TEST_F(GaramRecoverTest, ARepeatedRunStillChecksOffsetsAndTransactions) {
  plan_ = {};
  committed_ = 85;
  open_searches_ = 100;
  EXPECT_EQ(Run("cluster recover --lost 2,3 --yes"), 0) << err_.str();
  EXPECT_EQ(reset_to_, 80);
  EXPECT_THAT(out_.str(), HasSubstr("Aborted the transaction of producer 7 (payer) that began at "
                                    "offset 60 of orders-0."));
  EXPECT_THAT(markers_, ElementsAre(false));
}

TEST_F(GaramRecoverTest, ALaterRunFindsATruncationByTheLeaderEpoch) {
  plan_ = {};
  committed_ = 75;
  committed_epoch_ = 3;
  EXPECT_EQ(Run("cluster recover --yes"), 0) << err_.str();
  EXPECT_EQ(reset_to_, -1) << "only ordinary elections followed the epoch";
  network_.topics[0].partitions[0].leader_epoch = 100'009;
  EXPECT_EQ(Run("cluster recover --yes"), 0) << err_.str();
  EXPECT_EQ(reset_to_, 70);
}

TEST_F(GaramRecoverTest, OnlyAStepWithALossIsATruncation) {
  plan_ = {};
  committed_ = 75;
  committed_epoch_ = 3;
  const auto reset_with = [&](const std::map<int32_t, int64_t>& ends, int32_t leader_epoch) {
    epoch_ends_ = ends;
    network_.topics[0].partitions[0].leader_epoch = leader_epoch;
    reset_to_ = -1;
    EXPECT_EQ(Run("cluster recover --yes"), 0) << err_.str();
    return reset_to_;
  };
  EXPECT_EQ(reset_with({{3, 30}}, 99'003), -1);
  EXPECT_EQ(reset_with({{3, 30}}, 198'004), -1);
  EXPECT_EQ(reset_with({{3, 30}, {99'003, 40}}, 198'004), -1);
  EXPECT_EQ(reset_with({{3, 30}, {700, 40}, {1'400, 50}}, 1'401), -1);
  EXPECT_EQ(reset_with({{3, 30}, {99'003, 40}}, 101'003), 40);
  EXPECT_EQ(reset_with({{3, 30}, {2'003, 40}}, 101'003), 30);
  EXPECT_EQ(reset_with({{2, 30}, {2'003, 40}}, 4'003), 30);
  EXPECT_EQ(reset_with({{2'003, 40}}, 2'004), 10);
  EXPECT_EQ(reset_with({{99'003, 40}}, 101'003), 40);
  EXPECT_EQ(reset_with({{99'003, 40}}, 99'004), -1);
  // A recovery and 49 unclean elections add up to two lossless steps.
  EXPECT_EQ(reset_with({{3, 30}, {100'003, 40}}, 198'003), 30);
  EXPECT_EQ(reset_with({{3, 30}, {100'003, 40}, {198'003, 50}}, 200'003), 30);
}

TEST_F(GaramRecoverTest, NamesAnOffsetWithoutAnEpochPastATruncation) {
  plan_ = {};
  network_.topics[0].partitions[0].leader_epoch = 2'009;
  EXPECT_EQ(Run("cluster recover --yes"), 0) << err_.str();
  EXPECT_THAT(out_.str(), HasSubstr("No committed offset is beyond"));
  committed_ = 75;
  EXPECT_EQ(Run("cluster recover --yes"), 0) << err_.str();
  EXPECT_THAT(out_.str(), HasSubstr("garam group reset --to 70 billing orders:0"));
  EXPECT_THAT(out_.str(), testing::Not(HasSubstr("No committed offset is beyond")));
  EXPECT_EQ(reset_to_, -1);
  committed_ = 85;
  EXPECT_EQ(Run("cluster recover --yes --json"), 0) << err_.str();
  EXPECT_THAT(out_.str(), HasSubstr(R"("truncation_offset":70)"));
  EXPECT_EQ(reset_to_, 80);
}

TEST_F(GaramRecoverTest, ACommittedEpochOfZeroIsUnknown) {
  plan_ = {};
  committed_ = 75;
  committed_epoch_ = 0;
  network_.topics[0].partitions[0].leader_epoch = 100'009;
  EXPECT_EQ(Run("cluster recover --yes"), 0) << err_.str();
  EXPECT_EQ(reset_to_, -1);
}

TEST_F(GaramRecoverTest, APendingOffsetOfARecoveredPartitionIsAFailure) {
  is_pending_ = true;
  network_.topics[0].partitions[0].leader_epoch = 99'009;
  EXPECT_EQ(Run("cluster recover --yes"), 0) << err_.str();
  network_.topics[0].partitions[0].leader_epoch = 100'009;
  EXPECT_EQ(Run("cluster recover --yes"), 1);
  EXPECT_THAT(err_.str(), HasSubstr("group billing in orders-0"));
}

TEST_F(GaramRecoverTest, APendingOffsetIsAFailureIfLossesAddUpToLosslessSteps) {
  is_pending_ = true;
  epoch_ends_[100'009] = 75;
  network_.topics[0].partitions[0].leader_epoch = 198'009;
  EXPECT_EQ(Run("cluster recover --yes"), 1);
  EXPECT_THAT(err_.str(), HasSubstr("group billing in orders-0"));
}

TEST_F(GaramRecoverTest, OverlappingTransactionsOfARunningJobAreNoFailure) {
  AddTopic("refunds", {1});
  for (auto& topic : network_.topics) topic.partitions[0].leader_epoch = 100'009;
  int fetches = 0;
  network_.handler = [&](const Request& request) -> FakeNetwork::Result {
    if (request.api == ApiKey::kDescribeProducers) {
      kafka::DescribeProducersResponse response;
      for (const char* name : {"orders", "refunds"}) {
        response.topics.emplace_back().name = name;
        response.topics.back().partitions.emplace_back();
      }
      return FakeNetwork::Reply(request, response);
    }
    if (request.api != ApiKey::kOffsetFetch ||
        !request.As<kafka::OffsetFetchRequest>().require_stable) {
      return Respond(request);
    }
    kafka::OffsetFetchResponse response;
    auto& topic = response.groups.emplace_back().topics.emplace_back();
    topic.name = ++fetches % 2 == 0 ? "orders" : "refunds";
    topic.partitions.emplace_back().error_code = kafka::ErrorCode::kUnstableOffsetCommit;
    return FakeNetwork::Reply(request, response);
  };
  EXPECT_EQ(Run("cluster recover --yes"), 0) << err_.str();
  EXPECT_EQ(fetches, 2);
}

TEST_F(GaramRecoverTest, CommitsOnlyTheTransactionOfTheLastCommitsEpoch) {
  open_searches_ = 100;
  for (const int epoch : {3, 4}) {
    last_commit_epoch_ = static_cast<int16_t>(epoch);
    EXPECT_EQ(Run("cluster recover --yes"), 0) << err_.str();
  }
  EXPECT_THAT(markers_, ElementsAre(false, true));
}

TEST_F(GaramRecoverTest, ATransactionThatEndsDuringTheSearchGetsNoMarker) {
  open_searches_ = 1;
  EXPECT_EQ(Run("cluster recover --yes"), 0) << err_.str();
  EXPECT_TRUE(markers_.empty());
}

}  // namespace
}  // namespace garam::cli
