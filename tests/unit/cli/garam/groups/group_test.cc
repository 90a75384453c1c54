#include <gmock/gmock.h>

#include "cli/garam/groups/group_lag.h"
#include "cli/garam/groups/group_reset.h"
#include "proto/kafka/consumer_group_describe.h"
#include "proto/kafka/delete_groups.h"
#include "proto/kafka/find_coordinator.h"
#include "proto/kafka/list_groups.h"
#include "proto/kafka/list_offsets.h"
#include "proto/kafka/offset_fetch.h"
#include "tests/unit/cli/garam/garam_test.h"

namespace garam::cli {
namespace {

using client::FakeNetwork;
using client::GroupProgress;
using kafka::ApiKey;
using std::chrono::milliseconds;
using testing::HasSubstr;
using testing::MatchesRegex;
using To = admin::OffsetReset::To;

GroupProgress Progress(const std::string& topic, int32_t partition, std::optional<int64_t> offset,
                       absl::StatusOr<int64_t> end, int64_t begin = 0) {
  GroupProgress progress{{topic, partition}};
  if (offset) progress.committed = client::CommittedOffset{*offset};
  progress.end = std::move(end);
  progress.begin = begin;
  return progress;
}

TEST(GroupLag, IsSummedPerTopic) {
  const auto lags = SumByTopic("g", {Progress("b", 0, 3, 10), Progress("a", 0, 5, 5),
                                     Progress("b", 1, 4, 4), Progress("a", 1, 5, 6)});
  ASSERT_EQ(lags.size(), 2u);
  EXPECT_EQ(lags[0].topic, "a");
  EXPECT_EQ(lags[0].lag, 1);
  EXPECT_EQ(lags[1].partitions, 2);
  EXPECT_EQ(lags[1].lag, 7);
}

// Otherwise `lag --until 0` would exit before the group has started on its last partition.
TEST(GroupLag, CountsAllRecordsWhereNothingIsCommitted) {
  EXPECT_EQ(SumByTopic("g", {Progress("a", 0, 10, 10), Progress("a", 1, {}, 10, 4)})[0].lag, 6);
}

TEST(GroupLag, IsUnknownWhileAPartitionIsUnavailable) {
  const absl::Status unavailable = client::KafkaError(kafka::ErrorCode::kLeaderNotAvailable);
  EXPECT_EQ(SumByTopic("g", {Progress("a", 0, 3, unavailable), Progress("a", 1, 3, 10)})[0].lag,
            std::nullopt);
}

TEST(GroupLag, HasRatesFromTheSecondSample) {
  const auto before = SumByTopic("g", {Progress("a", 0, 10, 100), Progress("b", 0, {}, 100)});
  const auto now = SumByTopic("g", {Progress("a", 0, 50, 120), Progress("b", 0, 100, 100)});
  EXPECT_EQ(LagTable(now, nullptr, milliseconds(0)).Text({}),
            "GROUP  TOPIC  PARTITIONS  LAG\n"
            "g      a               1   70\n"
            "g      b               1    0\n");
  EXPECT_EQ(LagTable(now, &before, milliseconds(2'000)).Text({}),
            "GROUP  TOPIC  PARTITIONS  LAG  READ-PER-S  WRITTEN-PER-S\n"
            "g      a               1   70          20             10\n"
            "g      b               1    0           -              -\n");
}

TEST(GroupReset, ParsesTargets) {
  EXPECT_EQ(ParseTarget("earliest")->to, To::kEarliest);
  EXPECT_EQ(ParseTarget("latest")->to, To::kLatest);
  EXPECT_EQ(ParseTarget("15")->to, To::kOffset);
  for (const std::string text :
       {"2030-01-31", "2030-01-31 00:00", "2030-01-31T00:00:00", "2030-01-31T00:00:00.000Z",
        "2030-01-31T09:00+09:00", "2030-01-30T20:00-04"}) {
    const auto reset = ParseTarget(text);
    ASSERT_TRUE(reset.ok()) << text << reset.status();
    EXPECT_EQ(reset->to, To::kTime);
    EXPECT_EQ(reset->number, 1'896'048'000'000) << text;
  }
  for (const std::string text : {"", "-1", "start", "2030-02-31", "12:00", "2030-01-31T25:00"}) {
    EXPECT_FALSE(ParseTarget(text).ok()) << text;
  }
}

TEST(GroupReset, ParsesDurations) {
  constexpr int64_t kNow = 1'000'000'000;
  for (const auto& [text, ms] : {std::pair<std::string, int64_t>{"90s", 90'000},
                                 {"10m", 600'000},
                                 {"1h30m", 5'400'000},
                                 {"3d", 259'200'000},
                                 {"1d12h", 129'600'000}}) {
    const auto reset = ParseAge(text, kNow);
    ASSERT_TRUE(reset.ok()) << text << reset.status();
    EXPECT_EQ(reset->number, kNow - ms) << text;
  }
  for (const std::string text : {"", "5", "h", "1w", "1h 30m"}) {
    EXPECT_FALSE(ParseAge(text, kNow).ok()) << text;
  }
}

// Broker 1 coordinates group g. Its member is assigned a partition after the first poll.
class GaramGroupTest : public GaramTest {
 protected:
  GaramGroupTest() {
    AddTopic("orders", {1});
    network_.handler = [this](const Request& request) { return Respond(request); };
  }

  FakeNetwork::Result Respond(const Request& request) {
    if (request.api == ApiKey::kFindCoordinator) return FakeNetwork::ReplyCoordinator(request, 1);
    if (request.api == ApiKey::kConsumerGroupDescribe) {
      kafka::ConsumerGroupDescribeResponse response;
      auto& member = response.groups.emplace_back().members.emplace_back();
      if (++polls_ > 1) member.assignment.topic_partitions = {{{}, "orders", {0}}};
      return FakeNetwork::Reply(request, response);
    }
    if (request.api == ApiKey::kOffsetFetch) {
      kafka::OffsetFetchResponse response;
      auto& topics = response.groups.emplace_back().topics;
      if (polls_ > 1) topics.push_back({"orders", {}, {{.committed_offset = 7}}});
      return FakeNetwork::Reply(request, response);
    }
    kafka::ListOffsetsResponse response;
    response.topics.push_back({"orders", {{.offset = 7}}});
    return FakeNetwork::Reply(request, response);
  }

  int polls_ = 0;
};

TEST_F(GaramGroupTest, WaitsForAMemberThatHasNoPartitionsYet) {
  EXPECT_EQ(Run("group lag g --until 0 --json"), 0) << err_.str();
  EXPECT_EQ(polls_, 2);
  EXPECT_THAT(out_.str(), HasSubstr(R"([{"group":"g","topic":null,"partitions":0,"lag":null,)"));
  EXPECT_THAT(out_.str(), HasSubstr(R"([{"group":"g","topic":"orders","partitions":1,"lag":0,)"));
}

TEST_F(GaramGroupTest, DoesNotWaitForAnOfflinePartition) {
  polls_ = 1;
  network_.topics[0].partitions[0].leader_id = -1;
  const client::Time before = network_.now;
  Run("group lag g --json");
  EXPECT_THAT(out_.str(), HasSubstr(R"("topic":"orders","partitions":1,"lag":null})"));
  EXPECT_TRUE(network_.now == before);
}

TEST_F(GaramGroupTest, ContinuesAfterAGroupFails) {
  polls_ = 1;
  network_.handler = [this](const Request& request) {
    if (request.api == ApiKey::kDeleteGroups) {
      kafka::DeleteGroupsResponse response;
      const bool is_busy = request.As<kafka::DeleteGroupsRequest>().groups_names.at(0) == "busy";
      response.results.emplace_back().error_code =
          is_busy ? kafka::ErrorCode::kNonEmptyGroup : kafka::ErrorCode::kNone;
      return FakeNetwork::Reply(request, response);
    }
    if (request.api == ApiKey::kConsumerGroupDescribe &&
        request.As<kafka::ConsumerGroupDescribeRequest>().group_ids.at(0) == "busy") {
      kafka::ConsumerGroupDescribeResponse response;
      response.groups.emplace_back().error_code = kafka::ErrorCode::kGroupAuthorizationFailed;
      return FakeNetwork::Reply(request, response);
    }
    return Respond(request);
  };
  EXPECT_EQ(Run("group delete busy idle busy"), 1);
  EXPECT_EQ(out_.str(), "Deleted group idle.\n");
  EXPECT_THAT(err_.str(), MatchesRegex("(error: busy: .*\nhint: .*\n){2}"));
  for (const std::string command : {"describe", "lag"}) {
    EXPECT_EQ(Run("group " + command + " busy g"), 1);
    EXPECT_THAT(out_.str(), HasSubstr("orders"));
    EXPECT_THAT(err_.str(), MatchesRegex("error: busy: .*\nhint: .*\n"));
  }
}

TEST_F(GaramGroupTest, ListsNoGroupsWhileACoordinatorIsMissing) {
  int32_t leader = 2;  // Becomes the leader of an offsets partition at the next ListGroups.
  network_.handler = [&](const Request& request) {
    network_.topics.back().partitions.back().leader_id = leader;
    return FakeNetwork::Reply(request, kafka::ListGroupsResponse());
  };
  for (const std::string command : {"group list", "group lag"}) {
    EXPECT_EQ(Run(command), 0) << "the first group creates the topic";
    EXPECT_THAT(err_.str(), HasSubstr("There are no groups yet"));
  }
  AddTopic("__consumer_offsets", {1, 2});
  EXPECT_EQ(Run("group list"), 0);
  leader = -1;
  for (const std::string command : {"group list", "group lag", "group list --json"}) {
    EXPECT_EQ(Run(command), 1);
    EXPECT_EQ(out_.str(), "");
    EXPECT_THAT(
        err_.str(),
        HasSubstr("error: cannot list all groups: there is no leader for 1 of the 2 partitions"));
  }
}

TEST_F(GaramGroupTest, RejectsANegativeLagLimit) {
  EXPECT_EQ(Run("group lag g --until -1"), 1);
  EXPECT_THAT(err_.str(), HasSubstr("hint: Use --until 0"));
}

TEST_F(GaramGroupTest, ResetNeedsOneValidTarget) {
  EXPECT_EQ(Run("group reset g"), 1);
  EXPECT_THAT(err_.str(), HasSubstr("hint: Use one of --to, --ago and --shift"));
  EXPECT_EQ(Run("group reset g --to earliest --shift 1"), 1);
  EXPECT_THAT(err_.str(), HasSubstr("are mutually exclusive"));
  EXPECT_EQ(Run("group reset g --to yesterday"), 1);
  EXPECT_THAT(err_.str(), HasSubstr("invalid position 'yesterday'"));
}

}  // namespace
}  // namespace garam::cli
