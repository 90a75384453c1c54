#include "client/dead_letters/history_log.h"

#include <gtest/gtest.h>

#include "client/dead_letters/redrive.h"
#include "tests/unit/client/core/fake_network.h"

namespace garam::dead_letters {
namespace {

class HistoryLogTest : public ::testing::Test {
 protected:
  HistoryLogTest() {
    network_.topics.emplace_back().name = std::string(kHistoryTopic);
    network_.topics[0].partitions.emplace_back().leader_id = -1;
  }

  client::FakeNetwork network_{1};
  client::Client client_{{.bootstrap = {{"b1", 9092}}}, network_, [](std::string_view) {}};
  HistoryLog log_{client_, browse::Topic()};
};

TEST_F(HistoryLogTest, WaitsForTheFirstLeaderOfANewTopic) {
  network_.on_pause = [this] { network_.topics[0].partitions[0].leader_id = 1; };
  EXPECT_TRUE(log_.AwaitElection().ok());
  const int requests = network_.metadata_requests;
  EXPECT_TRUE(log_.AwaitElection().ok());
  EXPECT_GT(network_.metadata_requests, requests) << "the topic is looked up again";
}

TEST_F(HistoryLogTest, APreviewReadsTheHistoryOnceItHasALeader) {
  network_.on_pause = [this] { network_.topics[0].partitions[0].leader_id = 1; };
  network_.handler = [](const client::FakeNetwork::Request&) {
    return client::KafkaError(kafka::ErrorCode::kInvalidRequest);
  };
  const browse::Topic letters;
  Selection selection;
  Preview preview;
  const absl::Status status = Redrive(client_, letters, selection).PreviewStep(preview);
  EXPECT_EQ(client::CodeOf(status), kafka::ErrorCode::kInvalidRequest) << "the leader's response";
}

TEST_F(HistoryLogTest, WaitsOnlyBrieflyForALeader) {
  const client::milliseconds usual = client_.settings().api_timeout;
  EXPECT_EQ(client::CodeOf(log_.AwaitElection()), kafka::ErrorCode::kLeaderNotAvailable);
  EXPECT_GE(network_.now, client::Time() + client::milliseconds(500));
  EXPECT_LE(network_.now, client::Time() + std::chrono::seconds(1));
  EXPECT_EQ(client_.settings().api_timeout, usual);
}

}  // namespace
}  // namespace garam::dead_letters
