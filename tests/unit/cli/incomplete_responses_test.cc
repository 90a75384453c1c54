// Commands against a broker whose responses are well-formed, but empty or repeating.
#include <gmock/gmock.h>

#include <fstream>

#include "cli/kafka/command_table.h"
#include "proto/kafka/alter_partition_reassignments.h"
#include "proto/kafka/consumer_group_describe.h"
#include "proto/kafka/create_partitions.h"
#include "proto/kafka/create_topics.h"
#include "proto/kafka/delete_groups.h"
#include "proto/kafka/delete_records.h"
#include "proto/kafka/delete_topics.h"
#include "proto/kafka/describe_configs.h"
#include "proto/kafka/describe_log_dirs.h"
#include "proto/kafka/describe_producers.h"
#include "proto/kafka/describe_quorum.h"
#include "proto/kafka/describe_topic_partitions.h"
#include "proto/kafka/describe_transactions.h"
#include "proto/kafka/elect_leaders.h"
#include "proto/kafka/incremental_alter_configs.h"
#include "proto/kafka/list_offsets.h"
#include "proto/kafka/list_partition_reassignments.h"
#include "proto/kafka/offset_fetch.h"
#include "proto/kafka/write_txn_markers.h"
#include "tests/unit/cli/garam/garam_test.h"

namespace garam::cli {
namespace {

using client::FakeNetwork;
using kafka::ApiKey;
using testing::HasSubstr;

template <class... Responses>
FakeNetwork::Result EmptyResponseOf(const FakeNetwork::Request& request) {
  FakeNetwork::Result response = absl::InternalError("the test has no response for this request");
  ((request.api == Responses::kApiKey ? void(response = FakeNetwork::Reply(request, Responses()))
                                      : void()),
   ...);
  return response;
}

FakeNetwork::Result EmptyResponse(const FakeNetwork::Request& request) {
  if (request.api == ApiKey::kFindCoordinator) return FakeNetwork::ReplyCoordinator(request, 1);
  return EmptyResponseOf<
      kafka::AlterPartitionReassignmentsResponse, kafka::ConsumerGroupDescribeResponse,
      kafka::CreatePartitionsResponse, kafka::CreateTopicsResponse, kafka::DeleteGroupsResponse,
      kafka::DeleteRecordsResponse, kafka::DeleteTopicsResponse, kafka::DescribeConfigsResponse,
      kafka::DescribeLogDirsResponse, kafka::DescribeProducersResponse,
      kafka::DescribeQuorumResponse, kafka::DescribeTopicPartitionsResponse,
      kafka::DescribeTransactionsResponse, kafka::ElectLeadersResponse,
      kafka::IncrementalAlterConfigsResponse, kafka::ListOffsetsResponse,
      kafka::ListPartitionReassignmentsResponse, kafka::OffsetFetchResponse,
      kafka::WriteTxnMarkersResponse>(request);
}

class IncompleteResponsesTest : public GaramTest {
 protected:
  IncompleteResponsesTest() {
    AddTopic("t", {1});
    network_.handler = EmptyResponse;
  }

  // Runs a `garam` or kafka-* command. Returns its exit code, followed by all its output.
  std::string Transcript(const std::string& line) {
    std::vector<std::string> words = absl::StrSplit(line, ' ');
    int code = 0;
    if (const Command* const command = FindCommand(words[0])) {
      words[0] = "--bootstrap-server=b1:9092";
      out_.str({});
      err_.str({});
      Invocation invocation{std::string(command->name), words, in_, out_, err_, network_};
      code = command->run(invocation);
    } else {
      code = Run(line);
    }
    return "exit " + std::to_string(code) + "\n" + out_.str() + err_.str();
  }

  // Responds to DescribeTopicPartitions with topic t and this cursor.
  void DescribeTopicWith(
      const std::optional<kafka::DescribeTopicPartitionsResponseCursor>& cursor) {
    network_.handler = [cursor](const Request& request) {
      if (request.api != ApiKey::kDescribeTopicPartitions) return EmptyResponse(request);
      kafka::DescribeTopicPartitionsResponse response;
      response.topics.emplace_back().name = "t";
      response.next_cursor = cursor;
      return FakeNetwork::Reply(request, response);
    };
  }
};

TEST_F(IncompleteResponsesTest, AnEmptyResponseIsAnError) {
  const std::string plan = testing::TempDir() + "/incomplete-plan.json";
  std::ofstream(plan) << R"({"partitions":[{"topic":"t","partition":0,"replicas":[1]}]})";
  const std::string abort = "kafka-transactions abort --topic t --partition 0 ";
  for (const std::string& line : std::vector<std::string>{
           "topic create u",
           "topic delete t",
           "topic alter t -p 2",
           "topic describe t",
           "config set --topic t a=b",
           "group delete g",
           "group describe g",
           "group reset g t --to latest",
           "cluster elect t",
           "consume t --last 1",
           "kafka-topics --create --topic u",
           "kafka-topics --delete --topic t",
           "kafka-topics --alter --topic t --partitions 2",
           "kafka-topics --describe",
           "kafka-leader-election --election-type preferred --topic t --partition 0",
           "kafka-metadata-quorum describe --replication",
           "kafka-reassign-partitions --execute --reassignment-json-file " + plan,
           "kafka-transactions describe --transactional-id a",
           "kafka-transactions describe-producers --topic t --partition 0",
           "kafka-transactions describe-producers --topic t --partition 0 --broker-id 1",
           abort + "--start-offset 0",
           abort + "--producer-id 1 --producer-epoch 0 --coordinator-epoch 0"}) {
    EXPECT_THAT(Transcript(line), testing::AllOf(HasSubstr("exit 1"), HasSubstr("leaves out")))
        << line;
  }
}

TEST_F(IncompleteResponsesTest, AnOmittedPartitionGetsItsOwnError) {
  const std::string file = testing::TempDir() + "/incomplete-offsets.json";
  std::ofstream(file) << R"({"partitions":[{"topic":"t","partition":0,"offset":1}]})";
  EXPECT_THAT(Transcript("kafka-delete-records --offset-json-file " + file),
              HasSubstr("leaves out"));
  EXPECT_THAT(Transcript("kafka-get-offsets"), HasSubstr("leaves out"));
}

TEST_F(IncompleteResponsesTest, ATopicWithoutANameIsAnError) {
  network_.topics[0].name.reset();
  EXPECT_THAT(Transcript("topic list"), HasSubstr("leaves out"));
}

TEST_F(IncompleteResponsesTest, ATopicWithoutConfigsIsAnError) {
  DescribeTopicWith(std::nullopt);
  EXPECT_THAT(Transcript("kafka-topics --describe"), HasSubstr("leaves out"));
}

TEST_F(IncompleteResponsesTest, ACursorThatRepeatsIsAnError) {
  DescribeTopicWith(kafka::DescribeTopicPartitionsResponseCursor{"t", 1});
  EXPECT_THAT(Transcript("kafka-topics --describe"), HasSubstr("cursor does not advance"));
}

}  // namespace
}  // namespace garam::cli
